namespace Actors.Cluster.Tests;

/// <summary>A cluster from before the last release takes no rolling upgrade. It is upgraded after a full stop.</summary>
public class ReleasedRefusalTests(ITestOutputHelper output)
{
    private const string Advice = "and is refused: upgrade it to 0.5.0 first, or stop all nodes and upgrade them together";
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);

    [LongTheory]
    [InlineData(ReleasedCommit.First, "an older release")]
    [InlineData(ReleasedCommit.Sixth, "Actors 0.4.0")]
    public async Task An_upgraded_node_refuses_the_others_and_a_full_stop_keeps_all_writes(string release, string name) =>
        await RealCluster.WithAsync(output, build: await ReleasedCommit.BuildAsync(release), test: async cluster =>
        {
            var (upgraded, others) = (cluster.Nodes[0], cluster.Nodes.Skip(1).ToList());
            await PutAsync(upgraded, "before");

            await upgraded.TerminateAsync(StopLimit);
            upgraded.Start(NodeBuild.Current);
            await upgraded.LoggedAsync($"{others[0]} runs {name}");
            await upgraded.LoggedAsync(Advice);
            await PutAsync(others[0], "beside");

            await Task.WhenAll(cluster.Nodes.Select(node => node.TerminateAsync(StopLimit)));
            foreach (var node in cluster.Nodes)
                node.Start(NodeBuild.Current);
            await cluster.WholeAsync();
            await PutAsync(upgraded, "after");
            Assert.Equal(["key-after", "key-before", "key-beside"], (await upgraded.Http.ScanAsync("key")).Keys.Order());
            await upgraded.CommandAsync("verify").SucceedsAsync();
        });

    private static async Task PutAsync(RealNode node, string value) => await RealCluster.UntilAsync($"a write at {node}", async () =>
        await node.Http.PutAsync($"key-{value}", value) is { Status: 204 } answer ? answer : null);
}
