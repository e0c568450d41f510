using System.Runtime.Serialization;
using Actors.Membership;
using Akka;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

public sealed class QueryTests : JournalNode
{
    private static readonly GroupId Group = new("persistence");
    private static readonly JournalPlugins Plugins = JournalPlugins.Replicated;
    private static readonly string Large = new('x', 2 * Content.MaxInline);

    [Fact, Gate]
    public async Task A_projection_with_an_offset_from_before_a_restore_gets_all_new_events()
    {
        using var backup = new MemoryStream();
        await StartAsync();
        await WriteAsync(Plugins, "cart", 1, 2);
        await Replication.BackupAsync(Group, backup, default);
        foreach (var data in (string[])["first", "second"])       // the second restore must also pass the offsets of the first
        {
            await WriteAsync(Plugins, "lost", 1, 10);
            var offset = (await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset())))[^1].Offset;

            await StartAsync(data: data);
            backup.Position = 0;
            await Replication.RestoreAsync(Group, backup, default);
            await WriteAsync(Plugins, "new", 1, 2);

            Assert.Equal("new 1, new 2", await TextsAsync(Queries.CurrentAllEvents(offset)));
            Assert.Equal("new 2", await TextsAsync(Queries.EventsByTag("2", offset).Take(1)));
            Assert.Equal("cart 1, cart 2, new 1, new 2", await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
            Assert.Equal("cart 2, new 1, new 2", await TextsAsync(Queries.CurrentAllEvents(Offset.FromEnd(3))));
        }
    }

    [Fact]
    public async Task A_query_reads_large_events_one_by_one_and_passes_those_that_are_deleted_meanwhile()
    {
        await StartAsync();
        await WriteAsync(Plugins, "cart", 1, 10, Large);
        var live = Pull(Queries.EventsByPersistenceId("cart", 0, long.MaxValue).Select(item => item.SequenceNr));
        Assert.Equal(1, await live());

        await (await JournalAsync("cart")).DeleteAsync("cart", 9);
        await WriteAsync(Plugins, "cart", 11, 1);

        List<long> rest = [await live()];
        while (rest[^1] < 11)
            rest.Add(await live());
        Assert.Equal([10, 11], rest.SkipWhile(number => number <= 3));      // the sink and the query each read one event ahead
    }

    [Theory, Gate]
    [InlineData(1, "2")]
    [InlineData(2, "2.0")]
    public async Task An_unreadable_event_is_named_after_the_events_before_it(int groups, string offset)
    {
        await StartAsync(groups);
        await WriteAsync(Plugins, "cart", 1, 1);
        var journal = await JournalAsync("cart");
        await journal.WriteAsync("cart", 2, [("no event"u8.ToArray(), [])]);
        await journal.SaveSnapshotAsync("cart", 2, DateTime.UtcNow, "no snapshot"u8.ToArray());
        await WriteAsync(Plugins, "cart", 3, 1);

        var seen = new List<object>();
        var query = Queries.AllEvents(Offset.NoOffset()).RunForeach(item => seen.Add(item.Event), Sys.Materializer());
        var failure = await Assert.ThrowsAsync<SerializationException>(() => query.WaitAsync(Limit));

        Assert.Equal(["cart 1"], seen);
        Assert.StartsWith($"event 2 of 'cart' at offset {offset} cannot be read: ", failure.Message, StringComparison.Ordinal);
        Assert.Equal("cart 3", await TextsAsync(Queries.CurrentAllEvents(GroupOffsets.Parse(offset))));
        var recovery = await Assert.ThrowsAsync<InvalidOperationException>(() => Client(Plugins).ReplayAsync("cart", 1, 3, 3));
        Assert.Contains("event 2 of 'cart' cannot be read: ", recovery.Message, StringComparison.Ordinal);
        var load = await Assert.ThrowsAsync<InvalidOperationException>(() => Client(Plugins).LoadSnapshotAsync("cart"));
        Assert.Contains("snapshot 2 of 'cart' cannot be read: ", load.Message, StringComparison.Ordinal);
    }

    [Theory, Gate]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_query_from_the_end_begins_with_the_last_events_of_all_groups(int groups)
    {
        await StartAsync(groups);
        Assert.Equal("", await TextsAsync(Queries.CurrentAllEvents(Offset.FromEnd(2))));
        foreach (var id in "abcdef")
            await WriteAsync(Plugins, $"{id}", 1, 2, id == 'e' ? Large : null);

        Assert.Equal(["d 2", "e 1", "e 2", "f 1", "f 2"], Names(await AllAsync(Queries.CurrentAllEvents(Offset.FromEnd(5)))));
        Assert.Equal(["e 1", "f 1"], Names(await AllAsync(Queries.CurrentEventsByTag("1", Offset.FromEnd(2)))));
        Assert.Equal(6, (await AllAsync(Queries.CurrentEventsByTag("1", Offset.FromEnd(int.MaxValue)))).Count);
        var live = Pull(Queries.EventsByTag("1", Offset.FromEnd(1)));
        var last = await live();
        await WriteAsync(Plugins, "g", 1, 1);
        Assert.Equal(("f 1", "g 1"), (last.Event, (await live()).Event));
        Assert.Equal("g 1", await TextsAsync(Queries.CurrentEventsByTag("1", last.Offset)));

        static IEnumerable<string> Names(IEnumerable<EventEnvelope> events)
            => events.Select(item => $"{item.PersistenceId} {item.SequenceNr}").Order(StringComparer.Ordinal);
    }

    [Fact, Gate]
    public async Task The_health_checks_of_Akka_fail_while_actors_do()
    {
        await StartAsync();
        Assert.All(await HealthAsync(), health => Assert.Equal(PersistenceHealthStatus.Healthy, health.Status));
        await WriteAsync(Plugins, "cart", 1, 1);

        await StartAsync(groups: 2);
        Assert.All(await HealthAsync(), health => Assert.Contains("groups = 2 is refused", health.Description, StringComparison.Ordinal));

        await StartAsync(data: "alone", group: group => group with { InitialMembers = [new("n1"), new("n2")] });
        Assert.All(await HealthAsync(), health =>
        {
            Assert.Equal(PersistenceHealthStatus.Unhealthy, health.Status);
            Assert.StartsWith("group 'persistence': ", health.Description, StringComparison.Ordinal);
        });
    }

    [Fact, Gate]
    public async Task The_health_checks_name_a_wrong_number_of_groups_although_the_extra_group_cannot_start()
    {
        await StartAsync();
        await WriteAsync(Plugins, "cart", 1, 1);

        await StartAsync(groups: 2, group: group => group.Id == Group ? group : group with { InitialMembers = [new("n1"), new("n2")] });

        Assert.All(await HealthAsync(), health => Assert.Contains("groups = 2 is refused", health.Description, StringComparison.Ordinal));
    }

    private Task<PersistenceHealthCheckResult[]> HealthAsync()
    {
        var akka = Akka.Persistence.Persistence.Instance.Apply(Sys);
        return Task.WhenAll(akka.CheckJournalHealthAsync(Plugins.Journal), akka.CheckSnapshotStoreHealthAsync(Plugins.SnapshotStore));
    }

    /// <summary>Starts a query, and returns the call that takes its next item.</summary>
    private Func<Task<T>> Pull<T>(Source<T, NotUsed> query)
    {
        var queue = query.RunWith(Sink.Queue<T>().WithAttributes(Attributes.CreateInputBuffer(1, 1)), Sys.Materializer());
        return async () => (await queue.PullAsync().WaitAsync(Limit)).Value;
    }
}
