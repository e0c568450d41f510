using System.Diagnostics;
using Actors.TestKit;
using AppNamespace;

namespace Actors.Simulator.Tests;

[Gate]
public sealed class ClockTests
{
    private static readonly SimulateOptions FewSeeds = new() { Seeds = 2, Time = SimulatedTime.Virtual };

    [Fact]
    public Task A_wall_clock_jumps_on_one_node_and_returns() => Simulate.ApplicationAsync<Cart>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0);
        var (wrong, right) = (cluster.Nodes[0], cluster.Nodes[1]);
        var fault = cluster.InjectAsync(FaultKind.ClockJump, TimeSpan.FromSeconds(5), wrong, right);

        var before = DateTime.UtcNow;
        var seen = await wrong.CallAsync(_ => Task.FromResult(DateTime.UtcNow));

        Assert.InRange(seen - wrong.ClockError, before, DateTime.UtcNow);
        Assert.NotEqual(TimeSpan.Zero, wrong.ClockError);
        Assert.Equal(TimeSpan.Zero, right.ClockError);
        await fault;
        Assert.Equal(TimeSpan.Zero, wrong.ClockError);
    }, FewSeeds);

    [Fact]
    public Task A_node_joins_although_its_clock_is_set_back_while_it_starts() => Simulate.ApplicationAsync<Cart>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0);
        var node = cluster.Nodes[0];
        node.Clock.Error = TimeSpan.FromHours(1);

        // The others refuse its first join, because they still have its earlier process.
        await cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromMilliseconds(50), node);
        await Task.Delay(TimeSpan.FromSeconds(1.5));
        node.Clock.Error = TimeSpan.Zero;

        await cluster.HealAsync();
    }, FewSeeds);

    [Fact]
    public Task The_stopwatch_and_the_timers_of_a_node_drift_together() => Simulate.ApplicationAsync<Cart>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        _ = cluster.InjectAsync(FaultKind.ClockDrift, TimeSpan.FromSeconds(12), cluster.Nodes[0]);

        var (measured, real) = await cluster.Nodes[0].CallAsync(async _ =>
        {
            var (time, start) = (Stopwatch.StartNew(), DateTime.UtcNow);
            await Task.Delay(TimeSpan.FromSeconds(10));
            return (time.Elapsed, DateTime.UtcNow - start);
        });

        Assert.Equal(10, measured.TotalSeconds, precision: 3);
        Assert.InRange(Math.Abs(real.TotalSeconds - 10), 0.04, 0.05);
    }, FewSeeds);
}
