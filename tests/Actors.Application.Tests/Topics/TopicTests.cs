using System.Collections.Concurrent;
using Actors.Application.Tests.Durable;
using Actors.Broadcast;
using Actors.Hosting;
using Actors.Prices;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.TestKit;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.Application.Tests.FrontEnds;

[Gate]
public sealed class TopicTests : FrontEndTest
{
    private const string Gap = "gap";

    [Theory]
    [InlineData(Ordering.Total)]
    [InlineData(Ordering.Fifo)]
    public async Task A_node_a_client_node_and_a_thin_client_hear_each_other_and_an_unknown_type_is_a_gap(Ordering order)
    {
        void Declare(ActorsBuilder app) => app.AddTopic<Jotted>("notes", new BroadcastSpec(Reliability.UniformReliable, order));
        var node = await Cluster.StartNodeAsync(Declare);
        DiaryApp[] all = [node, await Cluster.StartClientAsync(Declare), await Cluster.StartThinClientAsync(Declare)];
        var heard = await Task.WhenAll(all.Select(ListenAsync));

        (await node.Get<IBroadcast>().Group("notes").TryBroadcastAsync((byte[])[3, 0, 0, 0, .. "new{}"u8])).EnsureSuccess();
        foreach (var (index, app) in all.Index())
            await app.Get<Topic<Jotted>>().PublishAsync(new Jotted($"{index}"));

        await Eventually.TrueAsync("all have heard", () => heard.All(texts => texts.Contains("2")));
        Assert.All(heard, texts => Assert.Equal([Gap, "0", "1", "2"], texts));
    }

    [Theory]
    [InlineData(Ordering.Total, false)]
    [InlineData(Ordering.Fifo, true)]
    public async Task After_the_restart_of_its_node_a_client_has_a_gap_only_without_a_log(Ordering order, bool hasGap)
    {
        void Declare(ActorsBuilder app) => app.AddTopic<Jotted>("notes", new BroadcastSpec(Reliability.UniformReliable, order));
        var node = await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync(Declare);
        var heard = await ListenAsync(client);

        await Cluster.StopAsync(node);
        await Cluster.StartNodeAsync(Declare);
        await ListenAsync(client);
        await client.Get<Topic<Jotted>>().PublishAsync(new Jotted("a"));

        await Eventually.TrueAsync("it has heard", () => heard.Contains("a"));
        Assert.Equal(hasGap, heard.Contains(Gap));
    }

    [Fact]
    public async Task A_slow_listener_gets_a_gap_and_delays_no_other()
    {
        var buffer = new TopicBuffer(maxBytes: 1 << 20, ListenerScheduler.OnThreadPool(), CancellationToken.None);
        await using var slow = buffer.ListenAsync(after: 0, default).GetAsyncEnumerator();
        await using var quick = buffer.ListenAsync(after: 0, default).GetAsyncEnumerator();

        for (var cursor = 1L; cursor <= TopicBuffer.MaxMessages + 1; cursor++)
        {
            buffer.Add(cursor, BitConverter.GetBytes(cursor));
            Assert.True(await quick.MoveNextAsync() && BitConverter.ToInt64(quick.Current.Span) == cursor);
        }

        Assert.True(await slow.MoveNextAsync() && slow.Current.IsEmpty);
        Assert.True(await slow.MoveNextAsync() && BitConverter.ToInt64(slow.Current.Span) == 2);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(799_999)]
    public void A_client_with_a_cursor_of_another_run_gets_a_gap(long distance)
    {
        const long Run = 639_334_269_315_579_622;
        var buffer = new TopicBuffer(maxBytes: 1 << 20, ListenerScheduler.OnThreadPool(), CancellationToken.None);
        var start = TopicPage.StartOf(Run);
        for (var position = 1; position <= 5; position++)
            buffer.Add(start + position, new byte[1], start);

        Assert.Equal([0], buffer.Read(TopicPage.StartOf(Run - distance) + 2).Payloads.Select(payload => payload.Length));
        Assert.Equal([1, 1, 1], buffer.Read(start + 2).Payloads.Select(payload => payload.Length));
        Assert.Equal([1, 1, 1, 1, 1], buffer.Read(after: 0).Payloads.Select(payload => payload.Length));
    }

    [Fact]
    public async Task A_topic_works_on_a_test_node()
    {
        await using var app = new DiaryApp("Production", [], builder =>
            builder.AddActors("diary", all => all.AddTopic<Jotted>("notes")).Services.AddTestNode());
        await app.StartAsync();

        await ListenAsync(app);

        var large = new Jotted(new string('x', 70_000));
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => app.Get<Topic<Jotted>>().PublishAsync(large));
        Assert.Equal(Outcome.TooLarge, refusal.Outcome);
    }

    [Fact]
    public async Task A_link_between_two_applications_carries_named_types()
    {
        await using var other = new MixedCluster();
        Inbox consumer = null!;
        var shop = await other.StartNodeAsync(app => app.ConfigureAkka(akka => akka.WithReliableLinks(links =>
            links.AddReceiver("orders", app.NamedTypeCodec, (system, _) => (consumer = Inbox.Create(system)).Receiver))));
        var settings = new Delivery.DeliverySettings { Level = Delivery.AckLevel.Delivered };
        var desk = await Cluster.StartNodeAsync(app => app.ConfigureAkka(akka => akka.WithReliableLinks(links =>
            links.AddSender<Jotted>("desk", app.NamedTypeCodec, $"{shop.Cluster.SelfAddress}/user/orders", settings))));

        desk.Get<IRequiredActor<Jotted>>().ActorRef.Tell(new Jotted("tea"));

        Assert.Equal(new Jotted("tea"), await consumer.ReceiveAsync(DiaryApp.Patience));
    }

    [Fact]
    public async Task The_cache_of_the_sample_drops_a_changed_key_also_during_its_read_and_all_keys_after_a_gap()
    {
        var node = await Cluster.StartProgramAsync(isNode: true, PriceShop.AddServices);
        var front = await Cluster.StartProgramAsync(isNode: false, PriceShop.AddServices);
        var cache = front.Get<CoherentCache>();
        var slowValue = new TaskCompletionSource<string>();
        var slowRead = cache.GetOrCreateAsync("slow", () => slowValue.Task);
        await ServedAsync(front);
        Assert.Equal(["old", "old"], [await ReadAsync("tea", "old"), await ReadAsync("tea", "new")]);

        await front.Get<Topic<Invalidated>>().PublishAsync(new Invalidated("slow"));
        await front.Get<Entities<IProduct>>()["tea"].Ask(new RaisePrice(1), DiaryApp.Patience);
        await Eventually.TrueAsync("the key is dropped", async () => await ReadAsync("tea", "new") == "new");
        slowValue.SetResult("old");
        await slowRead;
        Assert.Equal("new", await ReadAsync("slow", "new"));

        (await node.Get<IBroadcast>().Group("cache").TryBroadcastAsync("unknown"u8.ToArray())).EnsureSuccess();
        await Eventually.TrueAsync("all are dropped", async () => await ReadAsync("slow", "newest") == "newest");

        Task<string> ReadAsync(string key, string stored) => cache.GetOrCreateAsync(key, () => Task.FromResult(stored));
    }

    [Fact]
    public async Task A_read_of_the_sample_after_an_invalidation_does_not_join_an_earlier_read()
    {
        var node = await Cluster.StartProgramAsync(isNode: true, PriceShop.AddServices);
        var cache = node.Get<CoherentCache>();
        var topic = node.Get<Topic<Invalidated>>();
        var slowValue = new TaskCompletionSource<string>();
        var earlier = cache.GetOrCreateAsync("slow", () => slowValue.Task);
        await cache.GetOrCreateAsync("probe", () => Task.FromResult("old"));
        await topic.PublishAsync(new Invalidated("slow"));
        await topic.PublishAsync(new Invalidated("probe"));
        await Eventually.TrueAsync(
            "the cache has heard both", async () => await cache.GetOrCreateAsync("probe", () => Task.FromResult("new")) == "new");

        var later = cache.GetOrCreateAsync("slow", () => Task.FromResult("new"));
        slowValue.SetResult("old");

        Assert.Equal(["old", "new"], await Task.WhenAll(earlier, later));
    }

    /// <summary>Returns when the listener has heard a probe, and keeps all else that follows.</summary>
    private static async Task<ConcurrentQueue<string>> ListenAsync(DiaryApp app)
    {
        var topic = app.Get<Topic<Jotted>>();
        var probe = new Jotted("probe");
        var isListening = false;
        ConcurrentQueue<string> heard = [];
        _ = Task.Run(async () =>
        {
            await foreach (var item in topic.ListenAsync())
            {
                if (item.Message == probe)
                    isListening = true;
                else if (isListening)
                    heard.Enqueue(item.Message?.Text ?? Gap);
            }
        });
        await Eventually.TrueAsync("the listener hears", async () =>
        {
            await topic.PublishAsync(probe);
            return isListening;
        });
        return heard;
    }
}
