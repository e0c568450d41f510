using Actors.Cluster.Tests;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Actors.Persistence.Tests;

/// <summary>Import from and export to Akka.Persistence.Sql.</summary>
public sealed class JournalCopyTests : JournalNode
{
    private static readonly string[] Ids = ["long", "trimmed", "gap", "deleted", "unknown"];

    [Fact]
    public async Task An_import_keeps_numbers_and_snapshots_and_adds_tags()
    {
        await CopyAndCompareAsync(Sql, JournalPlugins.Replicated);
        Assert.Contains("gap 5003", await Queries.CurrentEventsByTag("3", Offset.NoOffset()).Select(item => item.Event).RunWith(Sink.Seq<object>(), Sys.Materializer()));
        Assert.Equal("gap 5003", (await Queries.EventsByPersistenceId("gap", 3, long.MaxValue).RunWith(Sink.First<EventEnvelope>(), Sys.Materializer()).WaitAsync(TimeSpan.FromSeconds(60))).Event);
    }

    [LongFact]
    public Task An_export_keeps_numbers_and_snapshots() => CopyAndCompareAsync(JournalPlugins.Replicated, Sql);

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
}
