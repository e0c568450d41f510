using Actors.SimulatedBank;
using Actors.TestKit;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Simulator.Tests;

[Gate]
public sealed class SecondClusterTests
{
    private static readonly SimulateOptions Options = new() { Seeds = 2, Time = SimulatedTime.Virtual };

    [Fact]
    public Task A_node_that_was_cut_off_while_the_others_restarted_joins_their_cluster_soon() =>
        Simulate.ApplicationAsync<Wallet>(CutOffAsync, Options);

    private static async Task CutOffAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        var (restarted, cutOff) = (cluster.Nodes[0], cluster.Nodes[1]);
        await Task.Delay(TimeSpan.FromSeconds(11));
        _ = cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromSeconds(2.1), cutOff);
        _ = cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromSeconds(0.2), restarted, cluster.Nodes[2]);

        // The cut ends when the others have founded a cluster, and before they have evicted the node.
        await Task.Delay(TimeSpan.FromSeconds(2));
        for (; !await restarted.CallAsync(IsMemberAsync); await Task.Delay(50))
            _ = cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromSeconds(0.1), cutOff);
        var since = DateTime.UtcNow;
        await cluster.HealAsync();

        Assert.InRange(DateTime.UtcNow - since, TimeSpan.Zero, TimeSpan.FromSeconds(10));
        Assert.Equal(2, cutOff.Starts);
    }

    private static Task<bool> IsMemberAsync(IServiceProvider services) =>
        Task.FromResult(!Cluster.Get(services.GetRequiredService<ActorSystem>()).State.Members.IsEmpty);
}
