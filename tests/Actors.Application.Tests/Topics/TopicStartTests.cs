using Actors.Application.Tests.Durable;
using Actors.Broadcast;
using Actors.TestKit;

namespace Actors.Application.Tests.FrontEnds;

/// <summary>Where a loop over a topic begins.</summary>
[Gate]
public sealed class TopicStartTests : FrontEndTest
{
    [Theory]
    [InlineData(Ordering.Total)]
    [InlineData(Ordering.Fifo)]
    public async Task The_first_loop_hears_all_since_the_call_and_a_later_loop_all_since_its_start(Ordering order)
    {
        void Declare(ActorsBuilder app) => app.AddTopic<Jotted>("notes", new BroadcastSpec(Reliability.UniformReliable, order));
        var node = await Cluster.StartNodeAsync(Declare);
        DiaryApp[] apps = [await Cluster.StartThinClientAsync(Declare), node];      // the node has all that its client has heard
        foreach (var topic in apps.Select(app => app.Get<Topic<Jotted>>()))
        {
            await HearAsync(topic);
            var items = topic.ListenAsync();
            await PublishAndHearAsync(topic, "before the loop");
            await topic.PublishAsync(new Jotted("last"));

            Assert.Equal("before the loop", await FirstTextAsync(items));

            await PublishAndHearAsync(topic, "between the loops");
            var second = FirstTextAsync(items);
            await topic.PublishAsync(new Jotted("in the second loop"));
            Assert.Equal("in the second loop", await second);
        }
    }

    [Fact]
    public async Task A_call_before_the_start_of_the_host_hears_the_first_message()
    {
        await using var app = new DiaryApp("Production", [], builder =>
            builder.AddActors("diary", all => all.AddTopic<Jotted>("notes")).Services.AddTestNode());
        var topic = app.Get<Topic<Jotted>>();
        var items = topic.ListenAsync();
        await app.StartAsync();

        await PublishAndHearAsync(topic, "first");
        await topic.PublishAsync(new Jotted("second"));

        Assert.Equal("first", await FirstTextAsync(items));
    }

    private static async Task<string?> FirstTextAsync(IAsyncEnumerable<TopicItem<Jotted>> items) =>
        (await items.FirstAsync().AsTask().WaitAsync(DiaryApp.Patience)).Message?.Text;

    // A client that has not reached its node yet gets a gap in place of a message.
    private static async Task HearAsync(Topic<Jotted> topic)
    {
        var hearing = FirstTextAsync(topic.ListenAsync());
        await topic.PublishAsync(new Jotted("probe"));
        await hearing;
        await PublishAndHearAsync(topic, "before the call");
    }

    private static async Task PublishAndHearAsync(Topic<Jotted> topic, string text)
    {
        var hearing = topic.ListenAsync().FirstAsync(item => item.Message?.Text == text).AsTask();
        await topic.PublishAsync(new Jotted(text));
        await hearing.WaitAsync(DiaryApp.Patience);
    }
}
