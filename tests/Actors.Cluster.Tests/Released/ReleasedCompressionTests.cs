namespace Actors.Cluster.Tests;

/// <summary>Compression and quiet trimming in a cluster that still has the third release.</summary>
public class ReleasedCompressionTests(ITestOutputHelper output)
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);

    [LongFact]
    public async Task A_quiet_folder_shrinks_and_the_third_release_opens_it_and_exchanges_its_state()
    {
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Third);
        var written = Enumerable.Range(0, 600).ToDictionary(i => $"key{i}", i => $"{i}".PadRight(60_000, '.'));
        await RealCluster.WithAsync(output, TestAsync, build: released);

        async Task TestAsync(RealCluster cluster)
        {
            var old = await cluster.WholeAsync();
            var upgraded = cluster.Nodes.Except([old]).ToList();
            await RestartAsync(cluster, upgraded, NodeBuild.Current);
            await old.TerminateAsync(StopLimit);
            var primary = await RealCluster.PrimaryAsync(upgraded);
            old.Start();
            await cluster.WholeAsync();
            foreach (var (key, value) in written)
                await RealCluster.UntilAsync("a write", async () => (await primary.Http.PutAsync(key, value)).Status == 204 ? key : null);

            // One segment of the log has 16 MiB.
            await RealCluster.UntilAsync("the folders shrink", () => upgraded.All(node => StoredBytes(node) < 24 << 20));
            await FetchStateAsync(cluster, old, released);
            await RestartAsync(cluster, upgraded, released);
            await FetchStateAsync(cluster, old, NodeBuild.Current);

            Assert.Equal(written, await primary.Http.ScanAsync("key"));
            await old.CommandAsync("verify").SucceedsAsync();
        }
    }

    private static long StoredBytes(RealNode node) => new DirectoryInfo(Path.Combine(node.DataFolder, "store"))
        .EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    private static async Task RestartAsync(RealCluster cluster, List<RealNode> nodes, NodeBuild build)
    {
        await Task.WhenAll(nodes.Select(node => node.TerminateAsync(StopLimit)));
        nodes.ForEach(node => node.Start(build));
        await cluster.WholeAsync();
    }

    // The log is far below its limit. So an empty node needs the state only because the log was trimmed.
    private static async Task FetchStateAsync(RealCluster cluster, RealNode node, NodeBuild build)
    {
        await node.TerminateAsync(StopLimit);
        Directory.Delete(node.DataFolder, recursive: true);
        var logged = node.Log.Length;
        node.Start(build);
        await node.LoggedAsync($"[default] {node} fetches the state", logged);
        await cluster.WholeAsync();
    }
}
