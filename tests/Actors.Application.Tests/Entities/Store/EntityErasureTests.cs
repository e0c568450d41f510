using System.Net;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Members;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Cluster.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;

namespace Actors.Application.Tests.Durable;

/// <summary>What <c>Erase</c> removes, and what must go on working.</summary>
[Gate]
public sealed class EntityErasureTests : NotebookTest
{
    [Fact]
    public async Task An_erased_entity_begins_again_and_replays_only_its_later_events()
    {
        await StartAsync();
        await RunAsync("times 150 record old#; later a record late");

        Assert.Equal(["kept"], await RunAsync("record gone; later b record late; erase; record kept; later c record late"));
        await RunAsync("record new");

        Assert.Equal(["'book-ann': timer 'c'"], await BacklogAsync(BacklogList.Timers));
        Knobs = new Knobs { Version = 2 };
        await StartAsync();
        Assert.Equal(["kept", "new"], await RunAsync());
        Assert.Equal(["kept", "new"], await QueriedAsync());
        Assert.Empty(await RunAsync("erase"));
        Assert.Empty(await RunAsync("erase"));
        Assert.Empty(await QueriedAsync());
        Assert.Empty(await BacklogAsync(BacklogList.Timers));
    }

    [Fact]
    public async Task A_handler_that_fails_after_its_erasure_erases_nothing()
    {
        await StartAsync();
        await RunAsync("record a; later a record late");

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("erase; refuse no"));

        Assert.Equal(("no", Outcome.Failed), (refusal.Message, refusal.Outcome));
        Assert.Equal(["a"], await RunAsync());
        Assert.Single(await BacklogAsync(BacklogList.Timers));
    }

    [Fact]
    public async Task A_late_repetition_gets_the_answer_erased_and_does_not_count()
    {
        await StartAsync<Notebook>(routes: web => web.MapPost("/", () => RunAsync("record b", token: "order")));
        var call = RequestId.New();
        await AttemptAsync("record a", call);
        await RunAsync("record b", token: "order");
        await RunAsync("erase; record closed", token: "forget");

        var repeated = await AttemptAsync("record a", call, isRepetition: true);
        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("record b", token: "order"));

        Assert.True(repeated is { IsErased: true, Payload.IsEmpty: true });
        Assert.True(failure is { IsErased: true, NotApplied: false });
        using var http = App.Web.GetTestClient();
        Assert.Equal(HttpStatusCode.Gone, (await http.PostAsync("/", content: null)).StatusCode);
        await RunAsync("record new");
        Assert.Equal(["closed"], await RunAsync("erase; record closed", token: "forget"));
        Assert.Equal(["closed", "new"], await RunAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Messages_and_effects_are_still_delivered_and_their_returns_and_results_are_dropped(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}\nactors.pause-inboxes = on";
        UseClusterNode();
        await StartAsync();
        await RunAsync("record a");
        var other = IdInOtherGroup("book-");
        await RunAsync($"send {other} record early; send {other} reject; emit one record result; soon due record fired");
        await RunAsync("send ann record waited", "cy");

        await RunAsync($"erase; send {other} record last; send {other} reject; emit two record result");
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync(AddErrands);

        await BecomesAsync(other, "early", "last");
        await Eventually.TrueAsync("all four are dropped", () => App.Log.Count(line => line.Text.Contains("erased meanwhile")) == 4);
        await BecomesAsync("ann", "waited");
        await RunAsync($"send {other} reject");
        await BecomesAsync("ann", "waited", $"books {other}: no: reject");
        await RunAsync("emit three record result");
        await BecomesAsync("ann", "waited", $"books {other}: no: reject", "result");
    }

    [Fact]
    public async Task A_parked_timer_goes_with_its_entity()
    {
        await StartAsync();
        await RunAsync("soon a throw");
        await BacklogHasAsync(BacklogList.Parked, 1);

        await RunAsync("erase");

        Assert.Empty(await BacklogAsync(BacklogList.Parked));
    }

    [Fact]
    public async Task An_erasure_of_more_than_one_command_can_do_is_finished_before_the_next_request()
    {
        await StartAsync();
        for (var part = 0; part < 3; part++)
            await RunAsync($"times 900 record {part}-#, later {part}-# record late", token: $"part {part}");

        await RunAsync("erase; later new record late", token: "forget");
        await RunAsync("record a", token: "after");

        Assert.Equal(["a"], await QueriedAsync());
        Assert.Equal(["'book-ann': timer 'new'"], await BacklogAsync(BacklogList.Timers));
        Assert.Equal(["a"], await RunAsync("record a", token: "after"));
        Assert.Empty(await RunAsync("erase; later new record late", token: "forget"));
    }

    [Fact]
    public async Task The_snapshot_of_an_ordinary_actor_goes_too()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a b");
        await RunAsync("compact");
        Knobs = new Knobs { Converts = true };
        await StartAsync();

        await RunAsync("erase");

        Assert.Null(await Journal.Unchecked[0].LoadSnapshotAsync("book-ann", JournalMachine.AnySnapshot));
        Assert.Empty(await RunAsync());
        await StartAsync<OrdinaryNotebook>();
        Assert.Equal(["c"], await RunAsync("record c"));
    }

    [Fact]
    public async Task After_a_purge_no_file_of_any_node_has_the_erased_bytes()
    {
        await using var cluster = new MixedCluster { Service = Knobs };
        var ports = Ports.Free(3);
        var nodes = await Task.WhenAll(ports.Select((_, node) => cluster.StartNodeAsync(Declare, node, ports)));
        var books = nodes[0].Get<Entities<Notebook>>();
        string[] kinds = ["event", "reply", "early", "timer", "message", "effect", "context", "last", "control"];
        var markers = kinds.ToDictionary(kind => kind, _ => Guid.NewGuid().ToString("N"));
        using (CallerContext.Of("user", markers["context"]).Enter())
        {
            await books["ann"].Ask(new Script($"record {markers["event"]}; times 120 record snapshot"), "token");
            await books["ann"].Ask(new Script($"later t see {markers["timer"]}; send bob see {markers["message"]}"));
            await books["ann"].Ask(new Script($"emit key see {markers["effect"]}"));
        }

        await Assert.ThrowsAsync<OperationFailedException>(() => books["ann"].Ask(new Script($"refuse {markers["reply"]}"), "refused"));
        await AskWithClockAheadAsync(nodes[0], $"refuse {markers["early"]}");
        await books["cy"].Ask(new Script($"record {markers["control"]}"));
        await Eventually.TrueAsync("both have arrived", () => Knobs.Seen.OfType<string>().Count() == 2);
        await books["ann"].Ask(new Script($"erase; record {markers["last"]}"), "forget");
        await books["ann"].Ask(new Script("erase"), "forget again");
        Assert.Equal(kinds, KindsInFiles());

        await nodes[1].System.GetClusterAdmin().PurgeAsync();

        Assert.Equal(["control"], KindsInFiles());
        var late = await Assert.ThrowsAsync<OperationFailedException>(() => books["ann"].Ask(new Script("erase"), "forget again"));
        Assert.True(late.IsErased);

        static void Declare(ActorsBuilder app) => AddErrands(app.AddEntity<Notebook>("books", shards: 2).AddProjection<Shelf>("shelf"));

        string[] KindsInFiles() => Array.FindAll(kinds, kind => StoredFiles.With(cluster.Folder, markers[kind]).Count > 0);
    }

    [Fact]
    public async Task An_erasure_is_refused_while_a_member_of_an_earlier_release_could_run_the_entity()
    {
        await using var cluster = new MixedCluster { Service = Knobs };
        var node = await cluster.StartNodeAsync(app => app.AddEntity<Notebook>("books", new ShardOptions(), shards: 1));
        var book = node.Get<Entities<Notebook>>()["ann"];
        await book.Ask(new Script("record a"));
        var old = await cluster.StartClientAsync(
            app => app.FastFailover = false, $"akka.cluster.roles = [{ErasureRoles.EntityPrefix}others]");
        await Eventually.TrueAsync("the node knows it", () => node.Cluster.State.Members.Count == 2);

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => book.Ask(new Script("erase"), "forget"));

        Assert.True(refusal.NotApplied);
        Assert.Matches(@"an erasure needs .* on all members: upgrade 127\.0\.0\.1:\d+$", refusal.Message);
        Assert.Equal(["a"], (await book.Ask(new Script())).Lines);
        await cluster.StopAsync(old);
        await Eventually.TrueAsync("it has left", () => node.Cluster.State.Members.Count == 1);
        Assert.Empty((await book.Ask(new Script("erase"), "forget")).Lines);
    }

    [Fact]
    public async Task A_test_without_a_host_sees_the_erasure()
    {
        var test = new EntityTest<Notes>(new Notebook(Knobs, services: null!)).Given(new Jotted("a"));

        var outcome = await test.WhenAsync(new Script("record b; later x erase; erase; record c"));
        await test.WhenAsync(new Script("record d"));

        Assert.True(outcome is { IsErased: true, Events: [Jotted("c")], Timers: [] });
        Assert.Equal(["c", "d"], test.State.Lines);
    }

    private static Task<EntityAnswer> AskWithClockAheadAsync(DiaryApp app, string steps)
    {
        var id = RequestId.New() with { Time = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds() };
        var payload = HostParts.Of(app.System).Entities.Messages.Write(new Script(steps));
        var attempt = new EntityRequest { Id = id, Payload = payload, NeedsReceipt = true };
        var envelope = new Akka.Cluster.Sharding.ShardingEnvelope("ann", attempt);
        return Akka.Actor.Futures.Ask<EntityAnswer>(app.Get<Entities<Notebook>>().Region, envelope);
    }

    private async Task<List<string>> QueriedAsync()
    {
        var queries = PersistenceQuery.Get(App.System).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);
        var all = await queries.CurrentAllEvents(Offset.NoOffset()).RunWith(Sink.Seq<EventEnvelope>(), App.System.Materializer());
        return [.. all.Select(envelope => ((Jotted)envelope.Event).Text)];
    }
}
