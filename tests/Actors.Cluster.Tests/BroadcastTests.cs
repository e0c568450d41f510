using System.Collections.Concurrent;

namespace Actors.Cluster.Tests;

/// <summary>Broadcast groups of real processes: <c>kill -9</c> of the sender in the middle of a thousand broadcasts.</summary>
public class BroadcastTests(ITestOutputHelper output)
{
    private const int Broadcasts = 1000;
    private const int AtATime = 16;
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(3);

    [LongTheory]
    [InlineData("reliable", "none", "direct")]
    [InlineData("reliable", "causal", "eager")]
    [InlineData("uniform", "fifo", "direct")]
    [InlineData("uniform", "total", "direct")]
    [InlineData("uniform", "total", "direct", "log")]
    public Task After_kill_9_of_the_sender_each_broadcast_is_delivered_by_all_members_or_by_none(string reliability, string ordering, string dissemination, string orderedBy = "sequencer") =>
        RealCluster.WithAsync(
            output,
            async cluster =>
            {
                using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };
                using var end = new CancellationTokenSource();
                var (two, three) = (new ConcurrentQueue<string>(), new ConcurrentQueue<string>());
                var listening = new[] { NewsGroup.ListenAsync(http, cluster["n2"], two, end.Token), NewsGroup.ListenAsync(http, cluster["n3"], three, end.Token) };

                var accepted = new ConcurrentBag<string>();
                var sending = Enumerable.Range(0, AtATime).Select(first => SendAsync(http, cluster["n1"], first, accepted)).ToArray();
                await RealCluster.UntilAsync("a third of the messages", () => two.Count > Broadcasts / 3);
                cluster["n1"].Kill();
                await Task.WhenAll(sending);
                // The survivors continue. Their new messages come after all messages of the killed sender that could still arrive.
                await UntilSettledAsync(two, three);
                var last = await NewsGroup.PostAsync(http, cluster["n2"], "the last one");
                Assert.True(last, "a survivor could not broadcast");
                await RealCluster.UntilAsync("the last message at both", () => two.Contains("the last one") && three.Contains("the last one"));
                await end.CancelAsync();
                await Task.WhenAll(listening);

                output.WriteLine($"{accepted.Count} were answered before the kill; {two.Count - 1} were delivered by the survivors");
                Assert.True(two.Count > Broadcasts / 3, $"{two.Count} were delivered");
                Assert.Equal(two.Distinct().Count(), two.Count);
                Assert.Equal(two.Order(), three.Order());
                if (reliability == "uniform")
                    Assert.Subset(two.ToHashSet(), accepted.ToHashSet());
                if (ordering == "total")
                    Assert.Equal(two, three);
            },
            settings: $"actors.broadcast.news {{ reliability = {reliability}, ordering = {ordering}, dissemination = {dissemination}, ordered-by = {orderedBy} }}");

    private static async Task SendAsync(HttpClient http, RealNode node, int first, ConcurrentBag<string> accepted)
    {
        for (var i = first; ; i += AtATime)     // continues after a thousand, so that the kill always hits a working sender
        {
            if (await NewsGroup.PostAsync(http, node, $"message {i}"))
                accepted.Add($"message {i}");
            else
                return;     // the node was killed
        }
    }

    private static async Task UntilSettledAsync(params ConcurrentQueue<string>[] all)
    {
        int[] before;
        do
        {
            before = [.. all.Select(texts => texts.Count)];
            await Task.Delay(Settled);
        }
        while (!all.Select(texts => texts.Count).SequenceEqual(before));
    }
}
