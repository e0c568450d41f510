using System.Diagnostics;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

/// <summary>Actors delete events that a projection has not read yet.</summary>
public sealed class DeletedEventTests : ProjectionNode
{
    private const string Secret = "street-and-birthday";

    public DeletedEventTests() => More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All);

    private TypedGroup<string, long> Model => new(GroupOf<EventCounter>());

    [Fact, Gate]
    public async Task A_projection_gets_them_after_a_restart_but_a_query_does_not_and_a_rebuild_stops()
    {
        await DeleteBehindItsBackAsync();
        await StartAsync();

        Assert.Equal($"{Secret} 10", await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
        Assert.Equal(10, await ResumeAndCountAsync());
        Assert.False((await Admin.StatusAsync(Name)).Slices[0].HasMissedEvents);
        await Admin.RebuildAsync(Name);
        await StopsForGapAsync(offset: 10);
        await Admin.AcceptGapAsync(Name);
        Assert.Equal(1, await CountAsync());
    }

    [Theory, Gate]
    [InlineData("0")]
    [InlineData("1 s")]
    public async Task A_projection_that_accepts_gaps_says_that_it_has_missed_them_when_their_time_is_up(string time)
    {
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All, new() { AcceptGaps = true });
        await DeleteBehindItsBackAsync($"akka.persistence.journal.replicated.keep-deleted-events = {time}");
        await UntilAsync(KeptAsync, count => count == 0);

        Assert.Equal(1, await ResumeAndCountAsync());
        var slice = await SliceAsync(slice => slice.State is ProjectionState.Running);
        Assert.Equal((true, "it has missed events that were deleted before it read them"), (slice.HasMissedEvents, slice.Error));
        Assert.False((await Admin.RebuildAsync(Name)).Slices[0].HasMissedEvents);
    }

    [Fact, Gate]
    public async Task A_projection_stops_at_each_gap_until_an_operator_accepts_it()
    {
        const string Settings = "akka.persistence.journal.replicated.keep-deleted-events = 0";
        await DeleteBehindItsBackAsync(Settings, deletesAll: true);

        await Admin.ResumeAsync(Name);
        await StopsForGapAsync(offset: 10);
        await Admin.ResumeAsync(Name);
        await StopsForGapAsync(offset: 10);
        await Admin.AcceptGapAsync(Name);
        await StartAsync(settings: Settings);
        await WriteAsync("a", 11, 2);
        Assert.Equal(2, await CountAsync());
        Assert.True((await Admin.StatusAsync(Name)).Slices[0].HasMissedEvents);

        await Admin.PauseAsync(Name);
        await WriteAsync("a", 13, 2);
        await (await JournalAsync("a")).DeleteAsync("a", 13);
        await Admin.ResumeAsync(Name);
        await StopsForGapAsync(offset: 14);
        Assert.Equal(2, await Model.QueryAsync(EventCounter.Ask));
    }

    [Fact, Gate]
    public async Task A_new_projection_stops_for_earlier_deletions_unless_it_begins_from_now()
    {
        More = _ => { };
        await StartAsync();
        await WriteAsync("a", 1, 3);
        await (await JournalAsync("a")).DeleteAsync("a", 3);
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All)
            .WithProjectionPart<Reader>("recent", Source.All, new() { StartFrom = StartFrom.Now });

        await StartAsync();

        await StopsForGapAsync(offset: 3);
        await SliceAsync(slice => slice is { State: ProjectionState.Running, IsLagUnknown: false });
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => Admin.AcceptGapAsync("recent"));
        Assert.EndsWith("projection 'recent' has not stopped for deleted events, so there is no gap to accept", refusal.Message);
    }

    [Fact, Gate]
    public async Task The_deleted_events_of_cluster_sharding_stop_no_rebuild()
    {
        const string Shard = "/sharding/cartsShard/7";
        await StartAsync();
        await WriteAsync("a", 1, 2);
        await WriteAsync(Shard, 1, 3);
        await (await JournalAsync(Shard)).DeleteAsync(Shard, 3);
        await SliceAsync(slice => slice.State is ProjectionState.Running);

        await Admin.RebuildAsync(Name);

        Assert.Equal(2, await CountAsync());
    }

    [Fact, Gate]
    public async Task A_purge_waits_until_the_projection_has_them_and_then_no_file_does()
    {
        await DeleteBehindItsBackAsync(deletesAll: true);
        var purge = Replication.PurgeAsync(Limit, CancellationToken.None);
        await Assert.ThrowsAsync<TimeoutException>(() => purge.WaitAsync(TimeSpan.FromSeconds(2)));

        Assert.Equal(10, await ResumeAndCountAsync());
        await purge.WaitAsync(Subscriptions.PurgeGrace / 2);

        Assert.Empty(StoredFiles.With(Path.Combine(Folder, "n1", "store"), Secret));
    }

    [LongFact]
    public async Task A_purge_removes_them_after_a_minute()
    {
        await DeleteBehindItsBackAsync(deletesAll: true);
        var clock = Stopwatch.StartNew();

        await Replication.PurgeAsync(TimeSpan.FromSeconds(30), CancellationToken.None);

        Assert.InRange(clock.Elapsed.TotalSeconds, 54, 100);
        Assert.Empty(StoredFiles.With(Path.Combine(Folder, "n1", "store"), Secret));
        await Admin.ResumeAsync(Name);
        await StopsForGapAsync(offset: 10);
        await Admin.AcceptGapAsync(Name);
        Assert.Equal(0, await CountAsync());
        await SliceAsync(slice => slice.HasMissedEvents);
    }

    [LongFact]
    public async Task A_backup_has_them_for_the_restored_projection_also_when_it_is_older_than_their_time()
    {
        const string Settings = "akka.persistence.journal.replicated.keep-deleted-events = 20 s";
        var backups = new BackupRepository(new FolderTarget(Path.Combine(Folder, "backups")));
        await DeleteBehindItsBackAsync(Settings);
        await Sys.GetClusterAdmin().BackupAsync(backups, new());
        await UntilAsync(KeptAsync, count => count == 0);

        RestoreFrom = backups.Name;
        await StartAsync(settings: Settings, data: "new");
        await RestoredAsync();
        await (await JournalAsync("a")).ExpireKeptEventsAsync(Limit);

        Assert.Equal(10, await ResumeAndCountAsync());
    }

    [Fact, Gate]
    public async Task A_running_projection_keeps_no_backup_out_of_an_empty_journal()
    {
        using var file = new MemoryStream();
        await StartAsync();
        await WriteAsync("a", 1, 3);
        await Replication.BackupAsync(new("persistence"), file, CancellationToken.None);
        await StartAsync(data: "new");
        await SliceAsync(slice => slice.State is ProjectionState.Running);

        file.Position = 0;
        await Replication.RestoreAsync(new("persistence"), file, CancellationToken.None);

        Assert.Equal(3, await CountAsync());
    }

    [Theory]
    [InlineData("8 d")]
    [InlineData("-1 s")]
    [InlineData("soon")]
    public void A_wrong_time_is_refused(string time)
    {
        var line = $"akka.persistence.journal.replicated.keep-deleted-events = {time}";
        var refusal = Assert.Throws<Akka.Configuration.ConfigurationException>(
            () => new PluginSettings(line).KeepsDeletedEventsFor("akka.persistence.journal.other"));
        Assert.Equal($"{line} is refused: write a time from 0 to 7 d", refusal.Message);
    }

    private async Task DeleteBehindItsBackAsync(string settings = "", bool deletesAll = false)
    {
        await StartAsync(settings: settings);
        await SliceAsync(slice => slice.State is ProjectionState.Running);
        await Admin.PauseAsync(Name);
        await WriteAsync("a", 1, 10, Secret);
        await (await JournalAsync("a")).DeleteAsync("a", deletesAll ? 10 : 9);
    }

    private async Task StopsForGapAsync(long offset)
    {
        var slice = await SliceAsync(slice => slice.State is ProjectionState.Stopped);
        var error = $"events up to offset {offset} were deleted before it read them, as in 'a': "
            + "to continue without them, run 'actors projections accept-gap counts --yes'";
        Assert.Equal((error, true, false), (slice.Error, slice.HasMissedEvents, slice.WillRetry));
    }

    private async Task<int> KeptAsync() => (await Replication.Group(new("persistence"))
        .TryQueryAsync(new[] { (byte)JournalRequest.HasKeptEvents })).Payload.Span[0];

    private async Task<long> ResumeAndCountAsync()
    {
        await Admin.ResumeAsync(Name);
        return await CountAsync();
    }

    private async Task<long> CountAsync()
    {
        await Sys.WaitForProjectionAsync(Name, "a", Limit);
        return await Model.QueryAsync(EventCounter.Ask);
    }

    private sealed class Reader : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation) => Task.CompletedTask;
    }
}
