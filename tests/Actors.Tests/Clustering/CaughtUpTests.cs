using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>A node that says that it serves has caught up since its start.</summary>
public sealed class CaughtUpTests
{
    private static readonly GroupId Stock = new("stock");

    [Theory, Gate]
    [InlineData(CommitRule.All, false), InlineData(CommitRule.Majority, false), InlineData(CommitRule.All, true)]
    public void A_returning_node_serves_only_when_it_lacks_at_most_the_allowed_entries(CommitRule commit, bool hasNewDisk)
    {
        const int Allowed = 10;
        var settings = SimSettings.Of(3).WithCopies("stock", group => group with { Commit = commit, MaxLagEntries = Allowed });
        using var cluster = new SimCluster(seed: 1, settings).Begin();
        cluster["n3"].Stop();
        cluster.Wait(10);
        var keys = new KeyValueClient(cluster["n1"].Node.ClientOf(Stock));
        var last = Enumerable.Range(0, 60).Max(i => cluster.Await(keys.TryPutAsync($"k{i}", new string('x', 60_000))).Revision);
        cluster.Simulation.Network.Faults = new() { MinDelay = TimeSpan.FromMilliseconds(20), MaxDelay = TimeSpan.FromMilliseconds(20) };

        if (hasNewDisk)
            cluster["n3"].StartEmpty();
        else
            cluster["n3"].Start();
        var probes = cluster["n3"].Node.NewProbes();
        for (var tries = 0; cluster.Await(probes.WhyNotServingAsync()) is [var why, ..]; tries++)
        {
            Assert.True(tries < 1_000, why);
            cluster.Wait(0.02);
        }

        var own = cluster.Await(cluster["n3"].Admin.StatusAsync(Stock)).Single(replica => replica.Node.Value == "n3");
        Assert.InRange(own.AppliedIndex, last - Allowed, long.MaxValue);
    }
}
