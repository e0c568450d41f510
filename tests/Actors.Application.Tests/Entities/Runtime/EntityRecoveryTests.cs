using Actors.Persistence.EntityStore;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>Snapshots, and the history that an entity shares with an ordinary actor.</summary>
[Gate]
public sealed class EntityRecoveryTests : NotebookTest
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 151)]
    public async Task An_entity_starts_from_its_snapshot_unless_its_version_has_risen(int version, int replayed)
    {
        await StartAsync();
        await RunAsync("times 150 record #");
        var lines = await RunAsync("record last");
        Knobs = new Knobs { Version = version };

        await StartAsync();

        Assert.Equal(lines, await RunAsync());
        Assert.Equal(replayed, Knobs.Applied);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_that_is_unreadable_or_has_other_members_is_replaced_by_the_events(bool isUnreadable)
    {
        await StartAsync();
        var lines = await RunAsync("times 100 record #");
        var start = await Journal.Unchecked[0].Entities.ReadStartAsync("book-ann");
        var odd = isUnreadable ? start.Snapshot! with { Content = new Content(0, 0, new byte[3]) } : start.Snapshot! with { Shape = 1 };
        await Journal.Unchecked[0].Entities.CommitAsync(
            "book-ann", new EntityCommit { PersistenceId = "book-ann"u8.ToArray(), Head = start.Head, Highest = 100, Snapshot = odd });
        Knobs = new Knobs();

        await StartAsync();

        Assert.Equal(lines, await RunAsync());
        Assert.Equal(100, Knobs.Applied);
    }

    [Fact]
    public async Task An_ordinary_actor_becomes_an_entity_and_sees_only_events_after_a_rollback()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a");
        await StartAsync();
        var lines = await RunAsync("times 120 record #; in 900000 record timer", token: "one");
        Assert.Equal(121, lines.Count);

        await StartAsync<OrdinaryNotebook>();
        Assert.Equal([.. lines, "b"], await RunAsync("record b"));
        await StartAsync();

        Assert.Equal([.. lines, "b", "c"], await RunAsync("record c"));
    }

    [Fact]
    public async Task With_deleted_events_an_entity_converts_the_old_snapshot_or_fails()
    {
        await StartAsync<OrdinaryNotebook>();
        await RunAsync("record a b");
        await RunAsync("compact");
        await RunAsync("record c");

        await StartAsync();
        Assert.Contains("ConvertSnapshot for String of version 0", await FailureAsync());
        await RestartAsync(new Knobs { Converts = true });
        Assert.Equal(["version 0", "a+b", "c", "d"], await RunAsync("record d"));
        await RestartAsync(new Knobs { Version = 2 });
        Assert.Contains("ConvertSnapshot for Notes of version 1", await FailureAsync());
        await RestartAsync(new Knobs { Version = 2, Converts = true });
        Assert.Equal(["version 1", "version 0", "a+b", "c", "d"], await RunAsync());

        async Task<string> FailureAsync() => (await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync())).Message;
    }

    [Fact]
    public async Task After_a_long_replay_a_read_leaves_a_snapshot()
    {
        await StartAsync();
        await RunAsync("times 1000 record #");
        await RestartAsync(new Knobs { Version = 2 });

        await RunAsync();

        await Eventually.TrueAsync("the snapshot is new", async () =>
            (await Journal.Unchecked[0].Entities.ReadStartAsync("book-ann")).Snapshot?.Version == 2);
    }

    [Fact]
    public async Task A_query_sees_only_the_events_with_the_tags_and_upgrades_of_their_adapter()
    {
        Hocon = $$"""
            akka.persistence.journal.replicated {
              event-adapters.notes = "{{typeof(Shouting).AssemblyQualifiedName}}"
              event-adapter-bindings."{{typeof(Jotted).AssemblyQualifiedName}}" = notes
            }
            """;
        await StartAsync();
        await RunAsync("record A; tag B; in 900000 record c; send bob see it", token: "one");
        await StartAsync();

        var all = App.System.ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier).CurrentAllEvents(Offset.NoOffset());
        var events = await all.RunWith(Sink.Seq<EventEnvelope>(), App.System.Materializer());

        Assert.Equal(["A adapted", "B tagged"], events.Select(each => $"{((Jotted)each.Event).Text} {each.Tags.Single()}"));
        Assert.Equal(["A", "B"], await RunAsync());
        Assert.Contains("Notes.Lines", (await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync("record c"))).Message);
    }

    private Task RestartAsync(Knobs knobs)
    {
        Knobs = knobs;
        return StartAsync();
    }

    private sealed class Shouting : IEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, ["adapted"]);

        public IEventSequence FromJournal(object evt, string manifest) =>
            EventSequence.Single(new Jotted(((Jotted)evt).Text.ToUpperInvariant()));
    }
}
