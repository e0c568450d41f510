using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Cluster.Tests;

/// <summary>Nodes that find each other by seeds, as processes.</summary>
[Collection(nameof(MostlyWaiting))]
public sealed class SeedsTests(ITestOutputHelper output)
{
    private const string Small = "actors.keyspaces.orders.shards = 2";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [LongFact]
    public Task A_new_node_takes_the_copies_of_a_decommissioned_one() => SeededCluster.WithAsync(output, Small, async cluster =>
    {
        var first = await cluster.StartAsync("n3", "n2", "n1");
        Assert.Equal(204, (await first[0].Http.PutAsync("owner", "alice")).Status);
        var groups = (await SeededCluster.GroupsAsync(first[0]))["n1"];
        await first[0].CommandAsync("nodes", "decommission", "n1").FailsInOneLineAsync(1, "start a new node first");

        var added = (await cluster.StartAsync("a1"))[0];
        await added.CommandAsync("nodes", "decommission", "n1").SucceedsAsync();

        Assert.Equal(groups, (await SeededCluster.GroupsAsync(added))["a1"]);
        await first[2].LoggedAsync("[default] the copy on n1 is deleted");
        first[2].Kill();
        first[1].Kill();
        await RequireOwnerAsync(added);
        first[2].Start();
        Assert.Equal(2, await first[2].EndAsync(Limit));
    });

    [LongFact]
    public Task A_lost_machine_is_replaced_without_an_operator() =>
        SeededCluster.WithAsync(output, $"{Small}\nactors.balance.replace-after = 5 s", async cluster =>
        {
            var nodes = await cluster.StartAsync("n1", "n2", "n3", "n4");
            Assert.Equal(204, (await nodes[0].Http.PutAsync("owner", "alice")).Status);

            nodes[0].Kill();
            await RealCluster.UntilAsync(
                "n1 holds nothing", async () => (await SeededCluster.GroupsAsync(nodes[3]))["n1"] is [] ? "" : null);
            await nodes[3].CommandAsync("nodes", "decommission", "--dead", "n1").SucceedsAsync();
            nodes[1].Kill();

            await RequireOwnerAsync(nodes[3]);
        });

    [LongFact]
    public Task All_addresses_change_at_once_and_a_second_process_is_refused() => SeededCluster.WithAsync(output, Small, async cluster =>
    {
        var before = await cluster.StartAsync("n1", "n2", "n3");
        Assert.Equal(204, (await before[0].Http.PutAsync("owner", "alice")).Status);
        Array.ForEach(before, node => node.Kill());

        var seed = $"actors.seeds = [\"{cluster.AddressOf(cluster.Start("n1"))}\"]";
        RealNode[] others = [cluster.Start("n2", own: seed), cluster.Start("n3", own: seed)];
        await Task.WhenAll(others.Select(RequireOwnerAsync));
        var second = cluster.Start("n3", folder: "second", own: seed);

        Assert.Equal(2, await second.EndAsync(Limit));
        Assert.Contains($"a node with this name runs at {cluster.AddressOf(others[1])}", second.Log, StringComparison.Ordinal);
    });

    [LongFact]
    public Task A_clone_is_refused_until_an_operator_chooses_it() => SeededCluster.WithAsync(output, Small, async cluster =>
    {
        var original = (await cluster.StartAsync("n1", "n2", "n3"))[0];
        Assert.Equal(204, (await original.Http.PutAsync("owner", "alice")).Status);
        original.Kill();
        cluster.Copy("n1", "clone");
        original.Start();
        await original.Http.ReadyAsync();

        var clone = cluster.Start("n1", folder: "clone");
        Assert.Equal(2, await clone.EndAsync(Limit));
        Assert.Contains("actors nodes choose", clone.Log, StringComparison.Ordinal);
        await RequireOwnerAsync(original);
        await ChooseAsync("n1").FailsInOneLineAsync(2, "in use");
        await ChooseAsync("mistyped").FailsInOneLineAsync(2, "has no data of a node");

        original.Kill();
        await ChooseAsync("clone").SucceedsAsync("is chosen for n1");
        clone.Start();
        await clone.Http.ReadyAsync();
        await RequireOwnerAsync(clone);
        await RealCluster.UntilAsync("the root to record the clone", async () =>
            await clone.Http.SendAsync(HttpMethod.Get, "/healthz/serving") is { Status: 200 } ? "" : null);
        original.Start();
        Assert.Equal(2, await original.EndAsync(Limit));

        Task<CommandResult> ChooseAsync(string folder) => NodeProgram.RunAsync(cluster.PathOf(""), "nodes", "choose", folder);
    });

    [LongFact]
    public Task An_outside_client_is_served_when_its_groups_have_left_its_seeds() =>
        SeededCluster.WithAsync(output, $"{Small}\nactors.groups.ledger {{ protocol = chain, reads = lease }}", async cluster =>
        {
            var known = await cluster.StartAsync("n1", "n2", "n3");
            await using var connection = await ReplicationClient.ConnectAsync(string.Join(',', known.Select(cluster.AddressOf)));
            KeyValueClient[] clients = [connection.KeyValue("default"), connection.KeyValue("ledger"), connection.KeyValue("orders")];
            var added = await cluster.StartAsync("n4", "n5", "n6");

            var moved = added[0].CommandAsync("nodes", "decommission", "n1", "n2", "n3").SucceedsAsync();
            for (var (step, after) = (1, 0); after < 10; step++, after += moved.IsCompleted ? 1 : 0)
            {
                foreach (var client in clients)
                {
                    Assert.Equal(Outcome.Ok, (await client.TryPutAsync("step", $"{step}")).Outcome);
                    Assert.Equal($"{step}", (await client.TryGetAsync("step")).Value.ToText());
                }

                await Task.Delay(50);
            }

            await moved;
            using var limit = new CancellationTokenSource(Limit);
            var written = await clients[0].TryPutAsync("watched", "x");
            Assert.Equal(
                "x", (await clients[0].WatchAsync("watched"u8.ToArray(), written.Revision - 1, limit.Token).FirstAsync()).Value.ToText());
        });

    private static async Task RequireOwnerAsync(RealNode node)
    {
        var answer = await RealCluster.UntilAsync(
            $"an answer of {node}", async () => await node.Http.GetAsync("owner") is { Status: 200 or 404 } read ? read : null);
        Assert.Equal("alice", answer.Body);
    }
}
