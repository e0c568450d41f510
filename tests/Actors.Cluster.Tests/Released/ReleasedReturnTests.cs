namespace Actors.Cluster.Tests;

/// <summary>A node returns to the second release, until all nodes have run the current program.</summary>
public class ReleasedReturnTests(ITestOutputHelper output)
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);

    [LongFact]
    public async Task A_node_returns_after_writes_and_its_folder_gets_format_6_only_when_all_nodes_are_upgraded()
    {
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Second);
        var written = new Dictionary<string, string>();
        await RealCluster.WithAsync(output, TestAsync, build: released);

        async Task TestAsync(RealCluster cluster)
        {
            var node = cluster.Nodes[0];
            foreach (var build in (NodeBuild[])[NodeBuild.Current, released, NodeBuild.Current])
            {
                await RestartAsync(cluster, node, build);
                await WriteAsync(cluster, megabytes: 80);       // more segments, and a flush with a new log/start
                Assert.Equal("actors data folder, format 5 .log", Described(node));
                await node.CommandAsync("verify").SucceedsAsync();
            }

            var refusal = await node.Http.SendAsync(HttpMethod.Post, "/v1/purge");
            Assert.Contains("n2 runs a version that cannot purge", refusal.Body, StringComparison.Ordinal);
            await node.CommandAsync("verify").SucceedsAsync();

            foreach (var other in cluster.Nodes.Skip(1))
                await RestartAsync(cluster, other, NodeBuild.Current);
            await node.CommandAsync("purge").SucceedsAsync();
            await Task.WhenAll(cluster.Nodes.Select(upgraded => upgraded.LoggedAsync("belongs to cluster")));
            Assert.All(cluster.Nodes, upgraded => Assert.Equal("actors data folder, format 8 .wal", Described(upgraded)));
            Assert.Equal(written, await node.Http.ScanAsync("key"));

            await node.TerminateAsync(StopLimit);
            node.Start(released);
            await node.LoggedAsync("has format 8, but this program reads formats 3 to 5");
        }

        async Task WriteAsync(RealCluster cluster, int megabytes)
        {
            var (primary, prefix) = (await cluster.WholeAsync(), $"key{written.Count}");
            for (var i = 0; i < megabytes * 16; i++)
            {
                var (key, value) = ($"{prefix}-{i % 10}", $"{i}".PadRight(1 << 16, '.'));
                await RealCluster.UntilAsync("a write", async () => (await primary.Http.PutAsync(key, value)).Status == 204 ? key : null);
                written[key] = value;
            }
        }
    }

    private static async Task RestartAsync(RealCluster cluster, RealNode node, NodeBuild build)
    {
        Assert.Equal(0, await node.TerminateAsync(StopLimit));
        node.Start(build);
        await cluster.WholeAsync();
    }

    private static string Described(RealNode node)
    {
        var store = Path.Combine(node.DataFolder, "store");
        var endings = Directory.GetFiles(Path.Combine(store, "log"), "0*").Select(Path.GetExtension).Distinct();
        return $"{File.ReadLines(Path.Combine(store, "identity")).First()} {string.Join(' ', endings)}";
    }
}
