using Actors.Hosting;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

/// <summary>Persistent actors on one node, set up as an application does it.</summary>
[Collection(nameof(Node))]
public sealed class PersistentActorTests(Node node)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly string _id = Guid.NewGuid().ToString("n");

    [Fact]
    public async Task An_actor_has_its_events_and_its_snapshot_after_a_restart()
    {
        var actor = Start();
        Assert.Equal("a", await actor.Ask<string>("a", Limit));
        Assert.Equal("a b", await actor.Ask<string>("b", Limit));
        Assert.Equal("saved", await actor.Ask<string>("snapshot", Limit));
        Assert.Equal("a b c", await actor.Ask<string>("c", Limit));
        await actor.GracefulStop(Limit);

        Assert.Equal("a b c d", await Start().Ask<string>("d", Limit));
    }

    [Fact, Gate]
    public async Task An_event_that_cannot_be_serialized_stops_the_actor_and_nothing_of_its_request_is_stored()
    {
        var actor = Start();
        Assert.Equal("a", await actor.Ask<string>("a", Limit));
        Assert.StartsWith("failed:", await actor.Ask<string>("b and a lambda", Limit), StringComparison.Ordinal);

        Assert.Equal("a c", await Start().Ask<string>("c", Limit));
    }

    [Fact]
    public async Task The_second_of_two_actors_with_one_id_stops_at_its_next_event()
    {
        var (first, second) = (Start(), Start());
        Assert.Equal("", await second.Ask<string>("show", Limit));
        Assert.Equal("a", await first.Ask<string>("a", Limit));
        Assert.Contains("another actor with this persistence id", await second.Ask<string>("b", Limit), StringComparison.Ordinal);
        Assert.Equal("a c", await first.Ask<string>("c", Limit));
    }

    [Fact]
    public async Task An_actor_that_restarts_while_its_write_is_under_way_recovers_that_write()
    {
        var (actor, large) = (Start(), new string('x', 1_000_000));      // is sent in many parts, so a recovery would overtake it
        Assert.Equal("a", await actor.Ask<string>("a", Limit));

        actor.Tell(new StoreAndThrow(large));

        Assert.Equal($"a {large} b", await actor.Ask<string>("b", Limit));
    }

    [Fact]
    public async Task An_actor_with_an_unreadable_snapshot_stops()
    {
        await (await JournalAsync()).SaveSnapshotAsync(_id, 5, DateTime.UtcNow, "no snapshot"u8.ToArray());

        Assert.True(await Start().WatchAsync().WaitAsync(Limit));
    }

    [Fact]
    public async Task A_recovery_fails_when_a_newer_snapshot_has_replaced_the_events_after_its_own()
    {
        var (old, plugins) = (Start(), new PluginClient(node.System, JournalPlugins.Replicated, default));
        foreach (var word in (string[])["a", "snapshot", "b", "snapshot", "c"])
            await old.Ask<string>(word, Limit);
        await (await JournalAsync()).DeleteAsync(_id, 2);

        // The second step of a recovery that has loaded the first snapshot.
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => plugins.ReplayAsync(_id, 2, long.MaxValue, long.MaxValue));

        Assert.Contains($"event 2 of '{_id}' was deleted", failure.Message, StringComparison.Ordinal);
        Assert.Equal("a b c", await Start().Ask<string>("show", Limit));
    }

    [Fact]
    public async Task A_live_query_goes_on_with_new_events_and_a_current_one_ends()
    {
        var queries = PersistenceQuery.Get(node.System).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);
        using var materializer = node.System.Materializer();
        var actor = Start();
        await actor.Ask<string>("a", Limit);
        var live = queries.EventsByPersistenceId(_id, 0, 3).Select(item => (string)item.Event).RunWith(Sink.Seq<string>(), materializer);
        await actor.Ask<string>("b", Limit);
        Assert.Equal(["a", "b"], await queries.CurrentEventsByPersistenceId(_id, 0, long.MaxValue).Select(item => (string)item.Event).RunWith(Sink.Seq<string>(), materializer));
        await actor.Ask<string>("c", Limit);

        Assert.Equal(["a", "b", "c"], await live.WaitAsync(Limit));
        Assert.Contains(_id, await queries.CurrentPersistenceIds().RunWith(Sink.Seq<string>(), materializer));
    }

    private ValueTask<JournalClient> JournalAsync()
        => HostParts.Of(node.System).Journals.DataOf(JournalPlugins.Replicated.Journal).WriterAsync(_id);

    private IActorRef Start() => node.System.ActorOf(Props.Create(() => new Words(_id)));

    private sealed record StoreAndThrow(string Word);

    /// <summary>Stores each word, and answers with all of them.</summary>
    private sealed class Words : ReceivePersistentActor
    {
        private string _words = "";
        private IActorRef _asker = ActorRefs.Nobody;

        public Words(string id)
        {
            PersistenceId = id;
            Recover<SnapshotOffer>(offer => _words = (string)offer.Snapshot);
            Recover<string>(Add);
            Command<string>(word =>
            {
                _asker = Sender;
                if (word == "show")
                    Sender.Tell(_words);
                else if (word == "snapshot")
                    SaveSnapshot(_words);
                else
                    Store(word == "b and a lambda" ? ["b", () => word] : [word]);
            });
            Command<StoreAndThrow>(last =>
            {
                Persist(last.Word, Add);
                throw new InvalidOperationException("a mistake of the application");
            });
            Command<SaveSnapshotSuccess>(_ => _asker.Tell("saved"));
        }

        public override string PersistenceId { get; }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => _asker.Tell($"failed: {cause.Message}");

        private void Store(object[] events)
        {
            PersistAll(events, stored => Add((string)stored));
            DeferAsync("", _ => _asker.Tell(_words));
        }

        private void Add(string word) => _words = $"{_words} {word}".Trim();
    }
}
