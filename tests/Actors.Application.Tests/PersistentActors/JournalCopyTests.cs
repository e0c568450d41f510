using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Application.Tests;

/// <summary>Import from and export to Akka.Persistence.Sql.</summary>
public sealed class JournalCopyTests : JournalNode
{
    private static readonly string[] Ids = ["long", "trimmed", "gap", "deleted", "unknown"];

    [Fact, Gate]
    public async Task An_import_keeps_numbers_and_snapshots_and_adds_tags()
    {
        await CopyAndCompareAsync(Sql, JournalPlugins.Replicated);
        Assert.Contains("gap 5003", await Queries.CurrentEventsByTag("3", Offset.NoOffset()).Select(item => item.Event).RunWith(Sink.Seq<object>(), Sys.Materializer()));
        Assert.Equal("gap 5003", (await Queries.EventsByPersistenceId("gap", 3, long.MaxValue).RunWith(Sink.First<EventEnvelope>(), Sys.Materializer()).WaitAsync(TimeSpan.FromSeconds(60))).Event);
    }

    [Fact, Gate]
    public async Task An_import_keeps_the_times_and_accepts_its_own_copies_of_a_class_with_a_random_member()
    {
        await StartAsync();
        await Client(Sql).WriteAsync([new Persistent(new Grown(), 1, "order")], after: 0);
        var time = new DateTime(2021, 3, 4).Ticks;
        await TestDatabase.Sqlite(Path.Combine(Folder, "sql.db")).ExecuteAsync($"UPDATE journal SET created = {time}, message = X'7b7d', "
            + $"identifier = NULL, manifest = '{typeof(Grown).AssemblyQualifiedName}'");
        Assert.Equal(1, (await JournalCopy.CopyAsync(Sys, Source.Single("order"), Sql, JournalPlugins.Replicated)).Events);
        Assert.Equal(0, (await JournalCopy.CopyAsync(Sys, Source.Single("order"), Sql, JournalPlugins.Replicated)).Events);
        Assert.Equal(time, (await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset()))).Single().Timestamp);
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_query_from_beyond_the_end_fails_before_it_would_skip_an_event(bool wasEmpty)
    {
        await StartAsync();
        if (!wasEmpty)
            await WriteAsync(JournalPlugins.Replicated, "other", 1, 1);
        var reader = AllAsync(Queries.AllEvents(Offset.Sequence(5)));
        await WriteAsync(JournalPlugins.Replicated, "book", 1, 2);
        var failure = await Assert.ThrowsAsync<Replication.Operations.OperationFailedException>(() => reader);
        Assert.Contains("the offset 5 lies beyond the end", failure.Message);
    }

    [LongFact]
    public Task An_export_keeps_numbers_and_snapshots() => CopyAndCompareAsync(JournalPlugins.Replicated, Sql);

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_second_copy_follows_deletions_and_a_replaced_snapshot(bool isImport)
    {
        var (from, to) = isImport ? (Sql, JournalPlugins.Replicated) : (JournalPlugins.Replicated, Sql);
        string[] ids = ["trimmed", "passed", "erased", "compacted", "replaced"];
        await StartAsync();
        foreach (var id in ids[..4])
            await WriteAsync(from, id, 1, 3);
        await SaveAsync("erased", 2, "old", day: 1);
        await SaveAsync("compacted", 3, "old", day: 1);
        await SaveAsync("replaced", 0, "old", day: 1);
        Assert.Equal(new CopyCounts(5, 12, 3), await CopyAsync());

        await WriteAsync(from, "passed", 4, 3);
        foreach (var (id, number) in ids.Zip([2, 5, 3, 3]))
            await Client(from).DeleteEventsAsync(id, number);
        await Client(from).DeleteSnapshotsAsync("erased");
        await SaveAsync("replaced", 0, "new", day: 2);
        Assert.Equal(new CopyCounts(5, 1, 1), await CopyAsync());
        Assert.Equal(new CopyCounts(5, 0, 0), await CopyAsync());
        Assert.Equal(
            ["up to 3:  (3, trimmed 3)", "up to 6:  (6, passed 6)", "up to 3:  ", "up to 3: old3 ", "up to 0: new0 "],
            await Task.WhenAll(ids.Select(id => RecoverAsync(to, id))));

        Task<CopyCounts> CopyAsync() => JournalCopy.CopyAsync(Sys, Source.From(ids), from, to);

        Task SaveAsync(string id, long number, string state, int day) => Client(from).SaveIfNewerAsync(
            new SelectedSnapshot(new SnapshotMetadata(id, number, DateTime.UnixEpoch.AddDays(day).AddTicks(1234)), state));
    }

    private async Task CopyAndCompareAsync(JournalPlugins from, JournalPlugins to)
    {
        await StartAsync(groups: 2);
        await WriteAsync(from, "long", 1, 600);
        await WriteAsync(from, "trimmed", 9_000_001, 2);
        await Client(from).SaveIfNewerAsync(new SelectedSnapshot(new SnapshotMetadata("trimmed", 9_000_001, DateTime.UtcNow), "state"));
        await WriteAsync(from, "gap", 1, 2);
        await WriteAsync(from, "gap", 5_003, 1);
        await WriteAsync(from, "gap", 5_005, 1);
        await WriteAsync(from, "deleted", 1, 4);
        await Client(from).KeepOnlyNumberAsync("deleted", 4, after: 4);

        Assert.Equal(new CopyCounts(5, 606, 1), await CopyAsync());
        await WriteAsync(from, "long", 601, 2);
        Assert.Equal(new CopyCounts(5, 2, 0), await CopyAsync());
        foreach (var id in Ids)
            Assert.Equal(await RecoverAsync(from, id), await RecoverAsync(to, id));
        Assert.Equal("up to 4:  ", await RecoverAsync(to, "deleted"));

        await WriteAsync(from, "unknown", 1, 2);
        await WriteAsync(to, "unknown", 1, 1, text: "another");
        Assert.Equal("'unknown' was not copied: the target has its own events for this id, up to number 1", (await Assert.ThrowsAsync<InvalidOperationException>(CopyAsync)).Message);

        Task<CopyCounts> CopyAsync() => JournalCopy.CopyAsync(Sys, Source.From(Ids), from, to);
    }

    private async Task<string> RecoverAsync(JournalPlugins plugins, string id)
    {
        var (events, highest) = await Client(plugins).ReplayAsync(id, 1, long.MaxValue, long.MaxValue);
        var snapshot = await Client(plugins).LoadSnapshotAsync(id);
        return $"up to {highest}: {snapshot?.Snapshot}{snapshot?.Metadata.SequenceNr} {string.Concat(events.Select(item => (item.SequenceNr, item.Payload)))}";
    }

    /// <summary>Its stored events lack the member.</summary>
    public sealed class Grown
    {
        public Guid Key { get; init; } = Guid.NewGuid();
    }
}
