using Actors.Application.Tests.Durable;
using Actors.Broadcast;
using Xunit.Abstractions;

namespace Actors.Application.Tests.FrontEnds;

/// <summary>What a topic may take of the memory and of the disk.</summary>
public sealed class TopicBoundsTests(ITestOutputHelper output) : FrontEndTest
{
    private const int MessageBytes = 60_000;

    private static readonly string Text = new('x', MessageBytes);

    [Fact, Gate]
    public async Task Two_topics_share_a_quarter_of_the_memory_on_a_node_and_on_a_thin_client()
    {
        const int Memory = 32 << 20;
        const int Fitting = Memory / 4 / 2 / MessageBytes;
        static void Declare(ActorsBuilder app) =>
            app.AddTopic<Jotted>("notes").AddTopic<string>("texts").ConfigureNode(options => options.Memory = Memory);
        var node = await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync(Declare);
        Topic<string>[] topics = [node.Get<Topic<string>>(), client.Get<Topic<string>>()];
        await PublishAndHearAsync(topics[1], "first");
        var unused = Array.ConvertAll(topics, topic => topic.ListenAsync());

        for (var i = 0; i < 2 * Fitting; i++)
            await PublishAndHearAsync(topics[1], Text);
        await PublishAndHearAsync(topics[1], "last");

        foreach (var items in unused)
        {
            var heard = await items.TakeWhile(item => item.Message != "last").ToListAsync().AsTask().WaitAsync(DiaryApp.Patience);
            Assert.Equal([true, .. Enumerable.Repeat(false, Fitting)], heard.Select(item => item.IsGap));
        }

        var kept = node.Get<IBroadcast>().Group("texts").SubscribeAsync(BroadcastCursor.Start).SkipWhile(item => item.Missed > 0);
        Assert.Equal(Fitting, await kept.TakeWhile(item => item.Payload.Length > MessageBytes).CountAsync());
    }

    [LongFact]
    public async Task The_folder_of_a_node_stops_growing_under_a_topic()
    {
        const int Rounds = 70;
        const int MessagesPerRound = 1_000;

        // The node's write-ahead log, and the topic's state and log. Tables hold up to three times their rows until a compaction.
        const long MaxFolderBytes = (640L + 3 * (64 + 256)) << 20;
        var seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var node = await Cluster.StartNodeAsync(app => app.AddTopic<string>("texts"));
        var topic = node.Get<Topic<string>>();
        var folder = new DirectoryInfo(node.Web.Configuration["Actors:DataDirectory"]!);

        for (var round = 1; round <= Rounds; round++)
        {
            for (var sent = 0; sent < MessagesPerRound; sent += 20)
                await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => topic.PublishAsync(random.GetHexString(MessageBytes))));
            var bytes = folder.EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
            output.WriteLine($"{(long)round * MessagesPerRound * MessageBytes >> 20} MiB published, {bytes >> 20} MiB in the folder");
            Assert.InRange(bytes, 0, MaxFolderBytes);
        }
    }

    private static async Task PublishAndHearAsync(Topic<string> topic, string text)
    {
        var hearing = topic.ListenAsync().FirstAsync().AsTask();
        await topic.PublishAsync(text);
        await hearing.WaitAsync(DiaryApp.Patience);
    }
}
