using System.Text;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>The steps of stories about a <see cref="SimCluster"/>.</summary>
internal static class ClusterStory
{
    private static readonly byte[][] Keys = [.. Enumerable.Range(0, 8).Select(i => Encoding.UTF8.GetBytes($"k{i}"))];

    /// <summary>A group with copies, a group with members, a chain and a keyspace.</summary>
    public static SimSettings Shop(int nodes) => SimSettings.Of(nodes)
        .WithCopies("stock")
        .WithMembers("ledger", SimSettings.Names(3))
        .WithCopies("chain", group => group with { Protocol = Protocol.Chain })
        .WithKeyspace("orders", shards: 2);

    public static void Wait(this SimCluster cluster, double seconds) => cluster.Simulation.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Writes some keys to each group and keyspace.</summary>
    public static void Write(this SimCluster cluster, string value)
    {
        foreach (var client in ClientsOf(cluster.Running.First()))
        {
            var results = cluster.Await(Task.WhenAll(Keys.Select(key => client.TryPutAsync(key, Encoding.UTF8.GetBytes(value)))));
            Assert.All(results, result => Assert.Equal((Outcome.Ok, ""), (result.Outcome, result.Error)));
        }
    }

    /// <summary>Each running node must read this value under the keys of <see cref="Write"/>.</summary>
    public static void ShouldRead(this SimCluster cluster, string value)
    {
        var reads = cluster.Running.SelectMany(ClientsOf).SelectMany(client => Keys.Select(key => client.TryGetAsync(key)));
        var results = cluster.Await(Task.WhenAll(reads));
        Assert.Equal([value], results.Select(read => read.Error + Encoding.UTF8.GetString(read.Value.Span)).Distinct());
    }

    /// <summary>Decommissions nodes, as dead ones if they are off, and turns each machine off as soon as that is allowed.</summary>
    public static void Retire(this SimCluster cluster, params string[] names)
    {
        var admin = cluster.Running.First(member => !names.Contains(member.Name.Value)).Admin;
        cluster.Await(admin.DecommissionAsync([.. names.Select(name => new NodeId(name))], isDead: !cluster[names[0]].IsOn));
        foreach (var name in names)
        {
            cluster.Require("The Decommission Ends", () => Waiting(cluster.Await(admin.GetDecommissionAsync(new NodeId(name)))));
            cluster[name].Stop();
        }

        static string? Waiting(DecommissionProgress progress) => progress.IsDone ? null : string.Join("; ", progress.Waiting);
    }

    /// <summary>The nodes of a group by the root's record, with spaces between them.</summary>
    public static string NodesOf(this SimCluster cluster, string group) => string.Join(' ', cluster.Root.Groups[new GroupId(group)].Nodes);

    private static IEnumerable<KeyValueClient> ClientsOf(SimMember member) =>
        member.Node.Replication.Groups.Select(member.Node.Replication.Group)
            .Concat(member.Node.Balancers.Select(balancer => balancer.Keyspace.Keys)).Select(group => new KeyValueClient(group));
}
