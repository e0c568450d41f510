namespace Actors.Cluster.Tests;

/// <summary>A Plumtree group of real processes. It has seven members, so that no view holds them all. <c>PLUMTREE_MEMBERS=30</c> starts more.</summary>
public class PlumtreeBroadcastTests(ITestOutputHelper output)
{
    private const int AtATime = 7;

    [LongFact]
    public async Task After_kill_9_of_some_members_the_others_deliver_every_message()
    {
        var count = int.TryParse(Environment.GetEnvironmentVariable("PLUMTREE_MEMBERS"), out var given) ? given : AtATime;
        using var cluster = RealCluster.Stopped(NodeProgram.ConfigOf("plumtree.conf"), count);
        await cluster.PrintingLogsAsync(output, async () =>
        {
            foreach (var nodes in cluster.Nodes.Chunk(AtATime))
            {
                Array.ForEach(nodes, node => node.Start());
                foreach (var node in nodes)
                    await RealCluster.UntilAsync($"{node} answers", async () => await node.Http.StatusAsync() is null ? null : node);
            }

            var killed = cluster.Nodes.TakeLast(Math.Max(2, count / 10)).ToList();
            var survivors = cluster.Nodes.Except(killed).ToList();
            await using var news = new NewsGroup(survivors);
            await news.BroadcastAsync(cluster.Nodes, 10);

            var sending = news.BroadcastAsync(survivors, 30);
            killed.ForEach(node => node.Kill());
            await sending;
            await news.BroadcastAsync(survivors, 10);
        });
    }
}
