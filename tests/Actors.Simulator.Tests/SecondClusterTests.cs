using Actors.SimulatedBank;
using Actors.TestKit;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Simulator.Tests;

/// <summary>n2 is cut off while n1 and n3 restart. The cut ends when n1 has founded a second Akka cluster.</summary>
[Gate]
public sealed class SecondClusterTests
{
    private static readonly SimulateOptions Options = new() { Seeds = 3, Time = SimulatedTime.Virtual };

    [Fact]
    public Task Two_clusters_become_one_soon_after_a_cut_that_ends_while_the_founder_is_alone() =>
        Simulate.ApplicationAsync<Wallet>(CutOffAsync, Options);

    private static async Task CutOffAsync(SimulatedCluster cluster)
    {
        await cluster.StartAsync(faults: 0);
        var (founder, cutOff, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        await Task.Delay(TimeSpan.FromSeconds(11));
        _ = cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromSeconds(2.1), cutOff);
        _ = cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromSeconds(0.2), founder, third);

        await Task.Delay(TimeSpan.FromSeconds(2));
        for (; !await founder.CallAsync(IsMemberAsync); await Task.Delay(50))
            _ = cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromSeconds(0.1), cutOff);
        var since = DateTime.UtcNow;
        await cluster.HealAsync();

        // The founder gives way, unless it has evicted the other node or admitted the third one first.
        Assert.InRange(DateTime.UtcNow - since, TimeSpan.Zero, TimeSpan.FromSeconds(10));
        Assert.True((founder.Starts, cutOff.Starts, third.Starts) is (3, 1, 2) or (2, 2, 2), "more than one node has started again");
    }

    private static Task<bool> IsMemberAsync(IServiceProvider services) =>
        Task.FromResult(!Cluster.Get(services.GetRequiredService<ActorSystem>()).State.Members.IsEmpty);
}
