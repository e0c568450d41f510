namespace Actors.Cluster.Tests;

/// <summary>A Plumtree group of real processes. It has seven members, so that no view holds them all. <c>PLUMTREE_MEMBERS=30</c> starts more.</summary>
public class PlumtreeBroadcastTests(ITestOutputHelper output)
{
    private const int Few = 7;

    /// <summary>With many processes on few cores, Akka's timers take most of the time, and its handshakes time out.</summary>
    private const string Crowded = """

        akka.scheduler.tick-duration = 50 ms
        akka.remote { handshake-timeout = 60 s, dot-netty.tcp.connection-timeout = 60 s, retry-gate-closed-for = 5 s }
        akka.cluster.failure-detector { heartbeat-interval = 5 s, acceptable-heartbeat-pause = 30 s }
        """;

    [LongFact]
    public async Task After_kill_9_of_some_members_the_others_deliver_every_message()
    {
        var count = int.TryParse(Environment.GetEnvironmentVariable("PLUMTREE_MEMBERS"), out var given) ? given : Few;
        using var cluster = RealCluster.Stopped(NodeProgram.ConfigOf("plumtree.conf"), count);
        await cluster.PrintingLogsAsync(output, async () =>
        {
            foreach (var node in count > Few ? cluster.Nodes : [])
                await File.AppendAllTextAsync(node.ConfigFile, Crowded);
            cluster.StartAll();
            foreach (var node in cluster.Nodes)
                await RealCluster.UntilAsync($"{node} answers", async () => await node.Http.SendAsync(HttpMethod.Get, "/v1/broadcast/news/members") is { Status: 200 } ? node : null);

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
