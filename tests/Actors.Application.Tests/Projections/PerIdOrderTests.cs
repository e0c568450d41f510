using System.Data.Common;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Akka.Persistence.Query;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>A projection into SQLite that needs order only within an id. An event that fails holds its scan in the middle.</summary>
public sealed class PerIdOrderTests : ProjectionNode
{
    private static readonly ProjectionSettings PerId = new() { Order = EventOrder.PerId, Retries = 0 };

    private readonly Obstacle _obstacle = new();
    private readonly DbDataSource _database;

    public PerIdOrderTests()
    {
        _database = SqliteFactory.Instance.CreateDataSource($"Data Source={Folder}/model.db;Pooling=false");
        Services = services => services.AddSingleton(_database).AddSingleton(_obstacle);
        Use(PerId);
        using var create = _database.CreateCommand("CREATE TABLE lines (text TEXT)");
        create.ExecuteNonQuery();
    }

    [Fact]
    public async Task A_rebuild_reads_one_id_after_the_other_and_then_follows_the_commits()
    {
        await StartAsync();
        await WriteInTurnsAsync(["c", "a", "bb"], first: 1, count: 2);
        await Admin.RebuildAsync(Name);
        await Sys.WaitForProjectionAsync(Name, "c", Limit);

        await WriteInTurnsAsync(["c", "a"], first: 3, count: 2);

        Assert.Equal("a 1, a 2, bb 1, bb 2, c 1, c 2, c 3, a 3, c 4, a 4", await LinesAfterAsync("a"));
        await SliceAsync(slice => slice is { Offset: "10", IsLagUnknown: false });
    }

    [Fact, Gate]
    public async Task A_wait_lasts_until_the_end_of_the_scan_and_the_lag_is_unknown_meanwhile()
    {
        var slice = await StopInScanAsync(["a", "b", "c"], at: "b 2");

        Assert.Equal(("0/0/9/b/1", true), (slice.Offset, slice.IsLagUnknown));
        await Assert.ThrowsAsync<OperationFailedException>(() => Sys.WaitForProjectionAsync(Name, "c", TimeSpan.FromMilliseconds(300)));
    }

    [Theory, Gate]
    [InlineData(EventOrder.PerId)]
    [InlineData(EventOrder.Commits)]
    public async Task A_scan_continues_after_a_restart_with_the_events_that_were_deleted_meanwhile(EventOrder order)
    {
        await StopInScanAsync(["a", "b", "c"], at: "b 2");
        await WriteInTurnsAsync(["c", "a"], first: 4, count: 1);
        await (await JournalAsync("c")).DeleteAsync("c", 4);
        Use(PerId with { Order = order });

        await StartAsync();
        await ResumeAsync();

        Assert.Equal("a 1, a 2, a 3, b 1, b 2, b 3, c 1, c 2, c 3, c 4, a 4", await LinesAfterAsync("a"));
    }

    [Fact, Gate]
    public async Task A_scan_ends_although_it_finds_no_further_event()
    {
        await StopInScanAsync(["a", "b"], at: "b 3");
        await (await JournalAsync("b")).MarkAsync("b", 3, isSkipped: true, by: "ann", reason: "it fails");

        await ResumeAsync();

        Assert.Equal("a 1, a 2, a 3, b 1, b 2", await LinesAfterAsync("b"));
    }

    [Fact, Gate]
    public async Task A_scan_continues_at_an_id_that_is_too_long_for_an_offset()
    {
        var beginning = new string('ü', 500);
        await StartAsync();
        foreach (var id in (string[])["a", "b", "c"])
            await WriteAsync(beginning + id, first: 1, count: 2, text: id);
        await StopAtAsync("b 2");

        await ResumeAsync();

        Assert.Equal("a 1, a 2, b 1, b 2, c 1, c 2", await LinesAfterAsync(beginning + "c"));
    }

    [Fact, Gate]
    public async Task A_scan_stops_for_events_that_are_gone_ahead_of_it_and_not_for_those_that_it_has_passed()
    {
        await StopInScanAsync(["a", "b", "c"], at: "b 2", "akka.persistence.journal.replicated.keep-deleted-events = 0");
        await (await JournalAsync("a")).DeleteAsync("a", 3);
        await (await JournalAsync("c")).DeleteAsync("c", 2);

        await ResumeAsync();

        var slice = await SliceAsync(slice => slice.Error.StartsWith("events up to", StringComparison.Ordinal));
        Assert.StartsWith("events up to offset 9 were deleted before it read them, as in 'c'", slice.Error);
        await Admin.AcceptGapAsync(Name);
        Assert.Equal("a 1, a 2, a 3, b 1, b 2, b 3, c 3", await LinesAfterAsync("c"));
    }

    [Fact, Gate]
    public async Task A_scan_that_is_newer_than_the_restored_journal_gets_its_new_events_once()
    {
        var backups = new BackupRepository(new FolderTarget(Path.Combine(Folder, "backups")));
        await StartAsync();
        await WriteInTurnsAsync(["a", "b", "c"], first: 1, count: 1);
        await Sys.GetClusterAdmin().BackupAsync(backups, new());
        await WriteInTurnsAsync(["a", "b", "c"], first: 2, count: 2);
        await StopAtAsync("b 3");
        _obstacle.Text = "c 1";
        await Admin.PauseAsync(Name);

        RestoreFrom = backups.Name;
        await StartAsync(data: "new");
        await RestoredAsync();
        await WriteAsync("b", first: 2, count: 1, text: "new b");
        await WriteAsync("c", first: 2, count: 1, text: "new c");
        await ResumeAsync();

        Assert.Equal("a 1, a 2, a 3, b 1, b 2, c 1, new b 2, new c 2", await LinesAfterAsync("c"));
    }

    [Fact, Gate]
    public async Task Slices_scan_several_groups_and_each_id_stays_in_order()
    {
        string[] ids = [.. Enumerable.Range(0, 24).Select(id => $"{id}")];
        Use(PerId with { Slices = 2, BatchSize = 7 });
        await StartAsync(groups: 3);
        await WriteInTurnsAsync(ids, first: 1, count: 3);
        await StopAtAsync("5 2");
        await WriteInTurnsAsync(ids, first: 4, count: 1);

        await StartAsync(groups: 3);
        await ResumeAsync();

        await Task.WhenAll(ids.Select(id => Sys.WaitForProjectionAsync(Name, id, Limit)));
        var numbers = (await LinesAfterAsync("0")).Split(", ").Select(line => line.Split(' ')).ToLookup(line => line[0], line => line[1]);
        Assert.All(ids, id => Assert.Equal(["1", "2", "3", "4"], numbers[id]));
    }

    [Fact]
    public void The_longest_offset_fits_into_the_column_of_a_database_and_is_read_back()
    {
        const long Restored = 9 * JournalMachine.RestoredFrom;
        var scan = new ScanPosition(Group: 63, Cut: Restored, new string('\0', JournalClient.MaxIdBytes), Number: long.MaxValue);

        var text = new SliceOffset([.. Enumerable.Repeat(Restored, 64)], scan).ToString();

        Assert.InRange(text.Length, 1, 1_400);
        Assert.Equal(text, SliceOffset.Parse(text).ToString());
    }

    [Fact]
    public void A_node_of_the_last_release_cannot_mistake_the_offset_of_a_scan_for_one_of_the_list()
    {
        var offset = new SliceOffset([12, 0], new ScanPosition(Group: 1, Cut: 7, "a/b.1", Number: 3));

        Assert.Equal(offset.Scan, SliceOffset.Parse($"{offset}").Scan);
        Assert.Throws<FormatException>(() => GroupOffsets.Parse($"{offset}"));
    }

    private void Use(ProjectionSettings settings) => More = akka => akka.WithProjectionPart<Lines>(Name, Source.All, settings);

    private async Task WriteInTurnsAsync(string[] ids, int first, int count)
    {
        foreach (var number in Enumerable.Range(first, count))
        {
            foreach (var id in ids)
                await WriteAsync(id, number, count: 1);
        }
    }

    private async Task<SliceStatus> StopInScanAsync(string[] ids, string at, string settings = "")
    {
        await StartAsync(settings: settings);
        await WriteInTurnsAsync(ids, first: 1, count: 3);
        return await StopAtAsync(at);
    }

    private async Task<SliceStatus> StopAtAsync(string text)
    {
        await SliceAsync(slice => slice.State is ProjectionState.Running);
        await Admin.PauseAsync(Name);
        _obstacle.Text = text;
        await Admin.RebuildAsync(Name);
        await SliceAsync(slice => slice.State is ProjectionState.Stopped && slice.Offset.Contains('/'));
        return (await Admin.PauseAsync(Name)).Slices[0];
    }

    private async Task ResumeAsync()
    {
        await SliceAsync(slice => slice.Node.Length > 0);
        _obstacle.Text = "";
        await Admin.ResumeAsync(Name);
    }

    private async Task<string> LinesAfterAsync(string awaitedId)
    {
        await Sys.WaitForProjectionAsync(Name, awaitedId, Limit);
        await using var query = _database.CreateCommand("SELECT group_concat(text, ', ') FROM (SELECT text FROM lines ORDER BY rowid)");
        return (string)(await query.ExecuteScalarAsync())!;
    }

    private sealed class Obstacle
    {
        public string Text { get; set; } = "";
    }

    private sealed class Lines(DbDataSource database, Obstacle obstacle) : DatabaseProjection(database)
    {
        protected override async Task HandleAsync(
            IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation)
        {
            foreach (var text in events.Select(envelope => (string)envelope.Event))
            {
                if (text == obstacle.Text)
                    throw new InvalidOperationException("this event fails");
                await using var insert = new SqliteCommand("INSERT INTO lines VALUES (@text)", (SqliteConnection)transaction.Connection!);
                insert.Transaction = (SqliteTransaction)transaction;
                insert.Parameters.AddWithValue("@text", text);
                await insert.ExecuteNonQueryAsync(cancellation);
            }
        }

        protected override async Task ClearAsync(DbTransaction transaction, CancellationToken cancellation)
        {
            await using var delete = new SqliteCommand("DELETE FROM lines", (SqliteConnection)transaction.Connection!);
            delete.Transaction = (SqliteTransaction)transaction;
            await delete.ExecuteNonQueryAsync(cancellation);
        }
    }
}
