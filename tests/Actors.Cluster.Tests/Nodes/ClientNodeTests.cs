using System.Text;
using Actors.Carts;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Coordination;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Cluster.Tests;

/// <summary>Applications without a name or a disk, beside plain processes of <c>actors node</c>.</summary>
public sealed class ClientNodeTests(ITestOutputHelper output)
{
    private const string Groups = "actors { groups.ledger.protocol = chain, keyspaces.orders.shards = 3 }";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [LongFact]
    public Task A_client_node_waits_for_its_cluster_and_then_uses_every_kind_of_group() =>
        SeededCluster.WithAsync(output, Groups, async cluster =>
    {
        await using var first = await ClientApplication.StartAsync(cluster.ClientSettings, WithJournal);
        KeyValueClient[] maps = [first.Group("default"), first.Group("ledger"), first.Keyspace("orders")];
        await first.AwaitHealthAsync(HealthStatus.Unhealthy, "no node of cluster 'demo' serves");

        var nodes = await cluster.StartAsync("n1", "n2", "n3");
        await first.AwaitHealthAsync(HealthStatus.Healthy);
        await using var second = await ClientApplication.StartAsync(cluster.ClientSettings, WithJournal);
        var orders = second.System.GetReplication().Keyspace("orders");
        var watched = orders.WatchAsync(default, await orders.PositionAsync(default)).FirstAsync(each => !each.Change.IsPosition).AsTask();
        var events = PersistenceQuery.Get(second.System).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .EventsByPersistenceId("cart-ann", 0, long.MaxValue).Take(2).RunWith(Sink.Seq<EventEnvelope>(), second.System.Materializer());
        foreach (var map in maps)
            Assert.Equal("", (await map.TryPutAsync("k"u8.ToArray(), "v"u8.ToArray())).Error);
        Assert.Equal("tea", await first.AddAsync("ann", "tea"));
        Assert.True(await LeaseOf(first, "first").Acquire());
        Assert.Contains("majority", (await nodes[1].Http.SendAsync(HttpMethod.Get, "/v1/groups")).Body, StringComparison.Ordinal);
        Assert.All(nodes, node => Assert.DoesNotContain("Disassociat", node.Log, StringComparison.Ordinal));

        nodes[0].Kill();

        Assert.Equal("tea milk", await second.AddAsync("ann", "milk"));
        Assert.False(await LeaseOf(second, "second").Acquire());
        Assert.Equal([new Cart.Added("tea"), new Cart.Added("milk")], (await events.WaitAsync(Patience)).Select(each => each.Event));
        Assert.Equal("k", Encoding.UTF8.GetString((await watched.WaitAsync(Patience)).Change.Key.Span));
        foreach (var map in maps)
            Assert.Equal("v", Encoding.UTF8.GetString((await map.TryGetAsync("k"u8.ToArray())).Value.Span));
        _ = first.Group("legder");
        await first.AwaitHealthAsync(HealthStatus.Degraded, "the cluster has no group 'legder'");
    });

    [LongFact]
    public Task A_thousand_client_nodes_leave_no_threads_or_sockets_behind() => SeededCluster.WithAsync(output, "", async cluster =>
    {
        const int Noise = 20;       // the pool and the store come by threads and files of their own
        var nodes = await cluster.StartAsync("n1", "n2", "n3");
        await VisitAsync(20);
        var before = (Threads: Most("task"), Files: Most("fd"));

        await VisitAsync(1_000);

        output.WriteLine($"threads and descriptors: {before}, then {(Most("task"), Most("fd"))}");
        Assert.InRange(Most("task"), 1, before.Threads + Noise);
        Assert.InRange(Most("fd"), 1, before.Files + Noise);

        int Most(string kind) => nodes.Max(node => Directory.GetFileSystemEntries($"/proc/{node.Pid}/{kind}").Length);

        Task VisitAsync(int count) => Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (_, _) =>
        {
            await using var client = await ClientApplication.StartAsync(cluster.ClientSettings);
            Assert.Equal("", (await client.Group("default").TryIncrementAsync("visits"u8.ToArray())).Error);
        });
    });

    private static void WithJournal(ActorsBuilder actors) =>
        actors.ConfigureJournal(group => group with { Commit = CommitRule.Majority }).ConfigureAkka(akka => akka.WithReplicatedLease());

    private static Lease LeaseOf(ClientApplication client, string owner) =>
        LeaseProvider.Get(client.System).GetLease("turn", ReplicatedLease.ConfigPath, owner);
}
