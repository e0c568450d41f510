using System.Collections.Concurrent;

namespace Actors.Cluster.Tests;

/// <summary>A running cluster of the released program becomes one of the current program, node by node, while clients at every node continue.</summary>
/// <remarks>Old and new nodes serve one group together, each of them as primary too. <see cref="Workload"/> checks what the clients were told.</remarks>
[Collection(nameof(Undisturbed))]
public class RollingUpgradeTests(ITestOutputHelper output)
{
    private const string News = "actors.broadcast.news { reliability = uniform, ordering = total, ordered-by = log, faults = crash-recovery }";
    private const string Orders = "actors.keyspaces.orders { shards = 4 }";
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);

    /// <summary>Old and new nodes also move a range between them.</summary>
    [LongFact]
    public async Task A_keyspace_is_split_during_a_rolling_upgrade_and_loses_nothing() => await RealCluster.WithAsync(
        output,
        async cluster =>
        {
            foreach (var node in cluster.Nodes)
            {
                node.Http.Keys = "/v1/keyspaces/orders/keys";
                await RealCluster.UntilAsync($"a write at {node}", async () =>
                    await node.Http.PutAsync("first", "x") is { Status: 204 } answer ? answer : null);
            }

            await Workload.RunAsync(output, [.. cluster.Nodes.Select(node => node.Http)], async work =>
            {
                foreach (var (index, node) in cluster.Nodes.Index())
                {
                    Assert.Equal(0, await node.TerminateAsync(StopLimit));
                    await work.ProgressAsync();
                    node.Start(NodeBuild.Current);
                    await cluster.WholeAsync();
                    await node.CommandAsync("shards", "split", $"orders.s{index + 1}").SucceedsAsync();
                    await work.ProgressAsync();
                }
            });
        },
        settings: Orders,
        build: await ReleasedCommit.BuildAsync(ReleasedCommit.Latest));

    [SkippableFact, Gate]
    public Task A_rolling_upgrade_from_the_latest_release_loses_nothing() => UpgradeUnderLoadAsync(links: 0);

    [LongFact]
    public Task A_rolling_upgrade_of_a_chain_loses_nothing() => UpgradeUnderLoadAsync(links: 5);

    /// <param name="links">The length of the chain; 0 for primary and backups.</param>
    private async Task UpgradeUnderLoadAsync(int links)
    {
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Latest);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };
        var messages = new List<string>();
        await Workload.RunAsync(output, async (cluster, work) =>
        {
            await BroadcastAsync("all are old");
            foreach (var node in cluster.Nodes)
            {
                Assert.Equal(0, await node.TerminateAsync(StopLimit));
                await work.ProgressAsync();
                await File.AppendAllTextAsync(node.ConfigFile, $"\n{Orders}\n");
                node.Start(NodeBuild.Current);
                output.WriteLine($"{node} is upgraded; the primary or head is {await cluster.WholeAsync()}");
                await work.ProgressAsync();
                if (links == 0)
                    await LeadAsync(node);      // the new program orders what the old one must understand
                await BroadcastAsync($"{node} is new");
                await ReadRecentAsync(node);
                await node.CommandAsync("verify").SucceedsAsync();
            }

            foreach (var node in cluster.Nodes)
            {
                await RealCluster.UntilAsync($"a write to the new keyspace at {node}", async () =>
                    await node.Http.SendAsync(HttpMethod.Put, $"/v1/keyspaces/orders/keys/{node}", "x") is { Status: 200 or 204 } answer ? answer : null);
            }

            if (links > 0)
                await cluster.ChangeAsync("protocol=primary-backup");

            await RealCluster.UntilAsync("the root has adopted the group", async () =>
                (await SeededCluster.GroupsAsync(cluster.Nodes[0])).Values.All(groups => groups.Contains("default")) ? cluster : null);

            // The new program reads back what both have written.
            Parallel.ForEach(cluster.Nodes, node => node.Kill());
            cluster.StartAll();
            await cluster.WholeAsync();
            await BroadcastAsync("all started again");
            await RequireMessagesAsync(cluster);

            async Task LeadAsync(RealNode node)
            {
                await RealCluster.UntilAsync($"{node} as primary", async () =>
                    await node.Http.SendAsync(HttpMethod.Post, $"/v1/groups/default/transfer?to={node}") is { Status: 200 } answer ? answer : null);
                await work.ProgressAsync();
            }

            static async Task ReadRecentAsync(RealNode node)
            {
                await RealCluster.UntilAsync($"a write at {node}", async () =>
                    await node.Http.PutAsync("upgraded", node.Name) is { Status: 204 } answer ? answer : null);
                var read = await RealCluster.UntilAsync($"a recent read at {node}", async () =>
                    await node.Http.GetAsync("upgraded", "?read=stale&max-age-ms=0") is { Status: 200 or 404 } answer ? answer : null);
                Assert.Equal(node.Name, read.Body);
            }

            async Task BroadcastAsync(string text)
            {
                foreach (var node in cluster.Nodes)
                {
                    messages.Add($"{text}, says {node}");
                    await RealCluster.UntilAsync($"a broadcast at {node}", async () => await NewsGroup.PostAsync(http, node, messages[^1]) ? node : null);
                }
            }
        }, settings: News, links: links, build: released);

        // Each node has delivered every message, in the same order. A message that was repeated after a time-out may appear twice.
        async Task RequireMessagesAsync(RealCluster cluster)
        {
            using var end = new CancellationTokenSource();
            var delivered = cluster.Nodes.Select(_ => new ConcurrentQueue<string>()).ToArray();
            var listening = cluster.Nodes.Select((node, i) => NewsGroup.ListenAsync(http, node, delivered[i], end.Token)).ToArray();
            await RealCluster.UntilAsync("the last message at every node", () => delivered.All(texts => texts.Contains(messages[^1])));
            await end.CancelAsync();
            await Task.WhenAll(listening);
            Assert.All(delivered, texts => Assert.Equal(messages, texts.Distinct()));
        }
    }
}
