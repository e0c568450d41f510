using Actors.TestKit;
using AppNamespace;

namespace Actors.Simulator.Tests;

public sealed class RealTimeTests
{
    private static readonly SimulateOptions Real = new() { Seeds = 1, Time = SimulatedTime.Real };

    [Fact]
    public Task Three_hosts_in_one_process_keep_a_cart_through_a_cut_and_a_kill() => Simulate.ApplicationAsync<Cart>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0);
        Assert.False(cluster.HasVirtualTime);
        await cluster.EventuallyAsync(async () => (await cluster.Http.PutAsync("/carts/ann/tea", content: null)).EnsureSuccessStatusCode());

        await cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromSeconds(0.5), cluster.Nodes[1]);
        await cluster.InjectAsync(FaultKind.Crash, TimeSpan.Zero, cluster.Nodes[0]);
        await cluster.HealAsync();

        Assert.NotEqual(1, cluster.Nodes[0].Starts);
        await cluster.EventuallyAsync(async () => Assert.Contains("tea", await cluster.Nodes[0].Http.GetStringAsync("/carts/ann")));
    }, Real);

    [Fact]
    public async Task A_test_that_starts_no_cluster_does_not_pass()
    {
        var run = Simulate.ApplicationAsync<Cart>(static _ => Task.CompletedTask, Real);

        Assert.Contains("await cluster.StartAsync()", (await Assert.ThrowsAsync<SeedFailedException>(() => run)).Message);
    }

    [Fact, Gate]
    public async Task An_application_that_cannot_start_fails_the_test_with_its_reason()
    {
        var run = Simulate.ApplicationAsync<Cart>(static cluster => cluster.StartAsync(), Real with { Arguments = ["--Actors:Memroy=1"] });

        Assert.Matches("does not start.*memroy", (await Assert.ThrowsAsync<SeedFailedException>(() => run)).Message);
    }
}
