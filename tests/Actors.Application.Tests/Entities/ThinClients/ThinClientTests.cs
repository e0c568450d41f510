using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Actors.Application.Tests.Contracts;
using Actors.Application.Tests.Durable;
using Actors.Calls;
using Actors.Hosting;
using Actors.Replication.Operations;
using Actors.ThinClients;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.FrontEnds;

[Gate]
public sealed class ThinClientTests : FrontEndTest
{
    [Fact]
    public async Task A_client_gets_the_replies_and_failures_of_a_member_and_joins_no_cluster()
    {
        var node = await Cluster.StartNodeAsync(app => Declare(app.AddProjection<LineCount>("lines")));
        var client = await Cluster.StartThinClientAsync();
        Func<DiaryApp, Task<object>>[] calls =
        [
            .. ((string[])["", "reject", "throw"]).Select(steps => OfBook(steps, token: null)),
            OfBook("record a", "one"), OfBook("record b", "one"), OfBook(new string('x', 200_000), token: null),
            async app => await app.Get<Entities<IBook>>()["HandOffStopper"].Ask(new Script()),
            async app => await app.Get<Entities<ITally>>()["a"].Ask(new Where()),
            async app => await app.Get<Entities<ITally>>()["a"].Ask(new Script()),
            app => AwaitAsync(app, "lines"), app => AwaitAsync(app, "lanes"),
        ];

        foreach (var call in calls)
            Assert.Equal(await OutcomeAsync(call(node)), await OutcomeAsync(call(client)));

        Assert.IsType<LocalActorRefProvider>(client.System.Provider);
        Assert.Single(node.Cluster.State.Members);

        static Func<DiaryApp, Task<object>> OfBook(string steps, string? token) =>
            async app => string.Join(' ', (await app.Get<Entities<IBook>>()["ann"].Ask(new Script(steps), token)).Lines);

        static async Task<object> AwaitAsync(DiaryApp app, string projection)
        {
            await app.Get<Entities<IBook>>()["ann"].WaitForProjectionAsync(projection, DiaryApp.Patience);
            return projection;
        }

        static async Task<object> OutcomeAsync(Task<object> call) => await Record.ExceptionAsync(() => call) switch
        {
            null => await call,
            OperationFailedException refusal => refusal.Outcome,
            var failure => failure.GetType(),
        };
    }

    [Fact]
    public async Task Calls_from_before_the_first_node_keep_their_order_and_the_client_follows_a_restart()
    {
        var client = await Cluster.StartThinClientAsync();
        var tally = client.Get<Entities<ITally>>()[Guid.NewGuid()];
        List<Task> asks = [];
        for (var number = 1; number < 200; number += 2)
        {
            tally.Tell(new Counted(number, IsAsked: false));
            asks.Add(tally.Ask(new Counted(number + 1)));
        }

        var node = await Cluster.StartNodeAsync(Declare);
        await Task.WhenAll(asks);
        await Cluster.StopAsync(node);
        var write = client.Get<Entities<IBook>>()["ann"].Ask(new Script("record a"));
        await Cluster.StartNodeAsync(Declare);

        Assert.Equal(Enumerable.Range(1, 200), Tally.Of(tally.Id));
        Assert.Equal(["a"], (await write).Lines);
    }

    [Fact]
    public async Task A_client_finds_a_development_node_at_its_address_also_after_a_restart()
    {
        var tally = (await Cluster.StartThinClientAsync()).Get<Entities<ITally>>()["a"];
        var node = await Cluster.StartDevelopmentNodeAsync(app => app.AddEntity<Tally>("tallies"));
        var address = await tally.Ask(new Where());

        await Cluster.StopAsync(node);
        await Cluster.StartDevelopmentNodeAsync(app => app.AddEntity<Tally>("tallies"));

        Assert.Equal(address, await tally.Ask(new Where()));
    }

    [Theory]
    [InlineData("diary", false, "it needs one that has entities or topics")]
    [InlineData("billing", true, "the nodes run the application 'diary'")]
    public async Task A_client_without_a_gateway_is_not_ready_and_says_why(string name, bool hasEntities, string reason)
    {
        await Cluster.StartNodeAsync(hasEntities ? Declare : _ => { });
        var client = await Cluster.StartThinClientAsync(name: name);

        await Eventually.TrueAsync("the reason is known", async () =>
            (await MixedCluster.HealthAsync(client, "gateways")).Description?.Contains(reason) is true);
        Assert.Equal(HealthStatus.Unhealthy, (await MixedCluster.HealthAsync(client, "gateways")).Status);
    }

    [Fact]
    public async Task A_client_with_a_topic_that_no_node_has_is_not_ready()
    {
        await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync(app => app.AddTopic<string>("news"));
        await client.Get<Entities<ITally>>()["a"].Ask(new Where());

        var health = await MixedCluster.HealthAsync(client, "gateways");

        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("no node has 'news'", health.Description);
    }

    [Fact]
    public async Task A_call_of_an_entity_that_no_node_has_is_neither_repeated_nor_applied_and_degrades_the_client()
    {
        await Cluster.StartNodeAsync(app => app.AddEntity<Tally>("tallies"));
        var client = await Cluster.StartThinClientAsync();
        await ServedAsync(client);
        var router = HostParts.Of(client.System).Router;
        var books = new GatewayRef(router, new GatewayTarget("books"));
        var call = new OpenCall<object>(router.Table) { Recipient = books, Request = new CallFrame(), Repeats = true };
        var reply = call.RunAsync(DiaryApp.Patience, CancellationToken.None);
        call.Tell(new CallRefusal("try again"), ActorRefs.NoSender);
        call.Review(HostParts.Of(client.System).Repeater);

        router.Sweep(DiaryApp.Patience);

        Assert.True((await Assert.ThrowsAsync<EntityFailedException>(() => reply)).NotApplied);
        var health = await MixedCluster.HealthAsync(client, "gateways");
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("no node has 'books'", health.Description);
    }

    [Fact]
    public async Task A_client_learns_the_node_of_each_shard_and_follows_its_move()
    {
        await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync();
        Assert.True(await HasHomesAsync(count: 1));

        await Cluster.StartLateNodeAsync(Declare);

        await Eventually.TrueAsync("each node is the gateway of its entities", () => HasHomesAsync(count: 2));

        async Task<bool> HasHomesAsync(int count)
        {
            HashSet<(string Node, GatewayLink? Gateway)> homes = [];
            foreach (var id in Enumerable.Range(0, 40).Select(number => $"{number}"))
            {
                var node = await client.Get<Entities<ITally>>()[id].AskRepeating(new Where());
                homes.Add((node, HostParts.Of(client.System).Router.Inspect(pool => pool.For(new GatewayTarget("tallies"), id))));
            }

            int[] counts = [homes.Count, homes.DistinctBy(home => home.Node).Count(), homes.DistinctBy(home => home.Gateway).Count()];
            return counts.All(each => each == count);
        }
    }

    [Fact]
    public async Task A_client_does_not_write_to_a_new_cluster_at_the_address_of_its_own()
    {
        var node = await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync();
        await ServedAsync(client);
        await Cluster.StopAsync(node);
        var book = (await Cluster.StartEmptyNodeAsync(Declare)).Get<Entities<IBook>>()["ann"];
        await book.Ask(new Script("record a"));

        client.Get<Entities<IBook>>()["ann"].Tell(new Script("record b"));

        await Eventually.TrueAsync("the reason is known", async () =>
            (await MixedCluster.HealthAsync(client, "gateways")).Description?.Contains("if the cluster was replaced") is true);
        Assert.Equal(["a"], (await book.Ask(new Script(""))).Lines);
    }

    [Fact]
    public async Task A_client_that_a_shared_library_adds_finds_the_names_of_its_application()
    {
        await Cluster.StartNodeAsync(Declare);
        var library = CompiledCode.Of("""
            public static class Shared
            {
                public static void Add(Microsoft.AspNetCore.Builder.WebApplicationBuilder web) => web.AddActorsClient("diary");
            }
            """);

        var client = await Cluster.StartProgramAsync(isNode: false, builder =>
        {
            builder.Environment.ApplicationName = typeof(Counted).Assembly.GetName().Name!;
            library.GetType("Shared")!.GetMethod("Add")!.Invoke(obj: null, [builder]);
        });

        Assert.Equal(7, await client.Get<Entities<ITally>>()["a"].Ask(new Counted(7), DiaryApp.Patience));
    }

    [Fact]
    public async Task A_client_measures_its_calls_their_waits_and_the_gaps_of_its_topics()
    {
        ConcurrentQueue<string> measured = [];
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (instrument.Name.Split('.') is ["actors", "gateway" or "topic", ..])
                    self.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Note(instrument, tags));
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => Note(instrument, tags));
        listener.Start();
        var node = await Cluster.StartNodeAsync(app => app.AddTopic<object>("measured"));
        var client = await Cluster.StartThinClientAsync(app => app.AddTopic<Counted>("measured"));
        await ServedAsync(client);
        await using var items = client.Get<Topic<Counted>>().ListenAsync().GetAsyncEnumerator();

        await node.Get<Topic<object>>().PublishAsync(new Where());
        Assert.True(await items.MoveNextAsync() && items.Current.IsGap);
        await client.Get<Topic<Counted>>().PublishAsync(new Counted(1));

        Assert.Equal(
            ["actors.topic.gaps measured", "actors.gateway.wait.duration measured", "actors.gateway.call.duration measured answered"],
            measured);

        void Note(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags is [{ Key: "topic" or "target", Value: "measured" }, ..])
                measured.Enqueue($"{instrument.Name} {string.Join(' ', tags.ToArray().Select(tag => tag.Value))}");
        }
    }

    [Fact]
    public async Task A_node_reads_only_declared_names_from_a_client()
    {
        await Cluster.StartNodeAsync(Declare);
        var client = await Cluster.StartThinClientAsync();

        client.Get<Entities<ITally>>()["a"].Tell(PoisonPill.Instance);

        await client.LogsAsync("a node reads only declared names from a client");
    }

    [Fact]
    public async Task A_client_with_an_entity_class_does_not_start() => Assert.Contains(
        "runs no entities", (await Assert.ThrowsAsync<ConfigurationException>(() => Cluster.StartThinClientAsync(Declare))).Message);

    [Fact]
    public async Task Contracts_that_were_built_only_against_the_contracts_keep_their_names()
    {
        var serialization = (await Cluster.StartThinClientAsync()).System.Serialization;

        Assert.IsType<Prices.GetPrice>(serialization.Deserialize("{}"u8.ToArray(), 1650, "get-price"));
        Assert.Equal(["System.Runtime"], typeof(NameAttribute).Assembly.GetReferencedAssemblies().Select(name => name.Name));
    }

    private static void Declare(ActorsBuilder app) => app.AddEntity<Notebook>("books", shards: 2).AddEntity<Tally>("tallies", shards: 2);
}
