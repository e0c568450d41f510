using System.Collections.Concurrent;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Configuration;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

public sealed class ProjectionTests : ProjectionNode
{
    private TypedGroup<string, long> Model => new(GroupOf<Counts>());

    [Fact, Gate]
    public async Task A_state_machine_counts_tagged_events_and_reads_only_for_its_lag_while_none_comes()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.Tag("7"));
        await StartAsync();
        await WriteAsync("a", 1, 30);
        await WriteAsync("a", 31, 7, "ignored");

        await SliceAsync(slice => slice == new SliceStatus(ProjectionState.Running, "n1", "37", TimeSpan.Zero, 0, ""));
        await CountedAsync(3);
        var (start, reads) = (TimeProvider.System.GetTimestamp(), await ReadsAsync());
        for (var number = 38; number < 47; number++)
            await WriteAsync("a", number, 1);
        await Task.Delay(ProjectionControl.BeatInterval * 1.2);
        Assert.InRange(await ReadsAsync() - reads, 0, 1 + (int)(TimeProvider.System.GetElapsedTime(start) / EventFeed.LongestWait));

        async Task<long> ReadsAsync() => (await Replication.StatusAsync(new("persistence"), Limit))[0].Load.Reads;
    }

    [LongFact]
    public async Task A_pause_outlasts_a_restart_and_a_rebuild_counts_the_events_that_are_left()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, new() { Slices = 3 });
        await StartAsync(groups: 2);
        await WriteTenAsync(1, 1_000);
        await CountedAsync(10_000);

        await Admin.PauseAsync(Name);
        await StartAsync(groups: 2);
        await WriteTenAsync(1_001, 10);
        await (await JournalAsync("0")).DeleteAsync("0", 1_005);
        await SliceAsync(slice => slice is { State: ProjectionState.Paused, Lag.TotalSeconds: > 0.5 });
        await CountedAsync(10_000);

        await Admin.ResumeAsync(Name);
        await CountedAsync(10_100);
        await Admin.RebuildAsync(Name);
        await SliceAsync(slice => slice is { State: ProjectionState.Stopped, HasMissedEvents: true });
        await Admin.AcceptGapAsync(Name);
        await CountedAsync(9_095);
    }

    [LongFact]
    public async Task A_restored_cluster_continues_at_the_offset_of_its_backup()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, new() { Slices = 2, BatchSize = 3 });
        var backups = new BackupRepository(new FolderTarget(Path.Combine(Folder, "backups")));
        await StartAsync(groups: 2);
        await WriteTenAsync(1, 300);
        await UntilAsync(() => Model.QueryAsync(""), count => count > 0);
        await Sys.GetClusterAdmin().BackupAsync(backups, new());
        await WriteTenAsync(301, 5);
        await CountedAsync(3_050);

        RestoreFrom = backups.Name;
        await StartAsync(groups: 2, data: "new");
        await WriteTenAsync(301, 1);
        await RestoredAsync();

        await CountedAsync(3_010);
    }

    [LongFact]
    public async Task Another_number_of_slices_waits_for_a_rebuild()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All);
        await StartAsync();
        await WriteTenAsync(1, 2);
        await CountedAsync(20);
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, new() { Slices = 4 });
        await StartAsync();
        await WriteTenAsync(3, 1);

        await SliceAsync(slice => slice.Error.EndsWith("with Slices = 4: change that back, or rebuild it", StringComparison.Ordinal));
        await CountedAsync(20);
        Assert.Equal(4, (await Admin.RebuildAsync(Name)).Slices.Count);
        await CountedAsync(30);
    }

    [Fact, Gate]
    public async Task A_blamed_event_stops_its_slice_and_is_not_skipped()
    {
        More = akka => akka.WithProjectionPart<Blamed>(Name, Source.All, Hasty with { OnFailure = OnFailure.Skip });
        await StartAsync();
        await WriteAsync("a", 1, 3);

        var stopped = await SliceAsync(slice => slice.State is ProjectionState.Stopped);

        Assert.EndsWith("or a later event of its batch, is parked: it has killed two nodes", stopped.Error, StringComparison.Ordinal);
        Assert.Equal((0, false), (stopped.Skipped, stopped.WillRetry));
    }

    [Fact, Gate]
    public async Task Refused_unreadable_and_oversized_events_are_skipped_but_one_above_the_level_waits()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, Hasty with { OnFailure = OnFailure.Skip });
        await StartAsync();
        await WriteAsync("a", 1, 20, new string('x', 9_000));
        await WriteAsync("a", 21, 1, "bad");
        await (await JournalAsync("a")).WriteAsync("a", 22, [(new byte[12], [])]);
        await WriteAsync("a", 23, 1, new string('x', 100_000));
        await WriteAsync("a", 24, 2);
        await CountedAsync(22);
        await WriteAsync("a", 26, 1, "later");

        var waiting = await SliceAsync(slice => slice.Offset == "25" && slice.Error.Contains("at level 1", StringComparison.Ordinal));
        Assert.Equal((ProjectionState.Retrying, 3), (waiting.State, waiting.Skipped));
    }

    [Fact, Gate]
    public async Task A_failing_handler_is_retried_and_stops_until_it_is_resumed()
    {
        var inbox = new Inbox();
        Services = services => services.AddSingleton(inbox);
        More = akka => akka.WithProjectionPart<Mails>(Name, Source.All, Hasty);
        await StartAsync();
        await WriteAsync("a", 1, 5);

        var stopped = await SliceAsync(slice => slice.State is ProjectionState.Stopped);
        Assert.Equal("event 3 of 'a' has failed: the inbox is full", stopped.Error);
        Assert.Equal([1, 2], inbox.Numbers);
        Assert.InRange(inbox.Refusals, 3, 4);
        Assert.False(stopped.WillRetry);
        inbox.Room = 5;
        await Admin.ResumeAsync(Name);

        await Eventually.TrueAsync("all are handled", () => inbox.Numbers.Count == 5);
        Assert.Equal([1, 2, 3, 4, 5], inbox.Numbers);
        Assert.Contains("counts", (await Assert.ThrowsAsync<KeyNotFoundException>(() => Admin.PauseAsync("count"))).Message);
    }

    [Fact]
    public async Task Below_its_level_a_group_refuses_offsets_in_the_words_of_the_released_programs()
    {
        var (group, open) = (new AppliedGroup(new Counts()), ProjectedState.Begin(ProjectStep.Open, new(Name, 0, 1)).Memory);

        Assert.Equal(
            "the state machine does not know this command at level 1: check the client's types and codec, or upgrade all nodes",
            (await group.TrySubmitAsync(open)).Error);
        group.RaiseLevel(1);
        Assert.Equal(Outcome.Ok, (await group.TrySubmitAsync(open)).Outcome);
    }

    [Theory]
    [InlineData("Counts", 1, "'Counts' is no name for a projection")]
    [InlineData("persistence", 1, "'persistence' is no name for a projection")]
    [InlineData(Name, 17, "projection 'counts': Slices = 17 must be from 1 to 16")]
    public void A_wrong_name_or_setting_is_refused(string name, int slices, string line)
    {
        var akka = new Akka.Hosting.AkkaConfigurationBuilder(new ServiceCollection(), "test");
        var refusal = Assert.Throws<ConfigurationException>(
            () => akka.WithProjectionPart<Counts>(name, Source.All, new() { Slices = slices }));
        Assert.StartsWith(line, refusal.Message);
    }

    [LongFact]
    public async Task Removed_projections_are_deleted_with_their_data_and_begin_again_when_they_return()
    {
        var inbox = new Inbox { Room = 100 };
        Services = services => services.AddSingleton(inbox);
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All).WithProjectionPart<Mails>("mails", Source.All);
        await StartAsync();
        await WriteAsync("a", 1, 3);
        await CountedAsync(3);
        await UntilAsync(() => Admin.ListAsync(), all => all.Count(each => each.Slices[0].Offset == "3") == 2);
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => Admin.DeleteAsync("mails"));
        Assert.Equal("projection 'mails' stays: it is still in the program of n1", refusal.Message);

        More = akka => akka.WithProjectionPart<Counts>("next", Source.All);
        await StartAsync();
        await CountedAsync(3);
        await Admin.DeleteAsync(Name);
        await Admin.DeleteAsync("mails");
        Assert.Equal("next", Assert.Single(await Admin.ListAsync()).Name);
        await (await JournalAsync("a")).DeleteAsync("a", 1);

        var gaps = new ProjectionSettings { AcceptGaps = true };
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All, gaps).WithProjectionPart<Mails>("mails", Source.All, gaps);
        await StartAsync();
        await CountedAsync(2);
        await Eventually.TrueAsync("the mails are sent again", () => inbox.Numbers.SequenceEqual([1, 2, 3, 2, 3]));
    }

    private Task<long> CountedAsync(long events) => UntilAsync(() => Model.QueryAsync(""), count => count == events);

    /// <summary>Keeps the text of each event. The empty command asks for their number.</summary>
    private sealed class Counts : StateMachine<string, long>, IProjection<string>
    {
        public string? CommandOf(EventEnvelope envelope) => envelope.Event is string text && text[0] != 'i' ? text : null;

        protected override int LevelOf(string command) => command.StartsWith("later", StringComparison.Ordinal) ? 2 : 1;

        protected override long Apply(string command)
        {
            var texts = Set<string>("texts");
            if (command.Length > 0 && (!texts.Add(command) || command.StartsWith("bad", StringComparison.Ordinal)))
                throw new CommandRejectedException("it is bad, or has come before");
            return texts.Count;
        }
    }

    private sealed class Blamed : StateMachine<string, long>, IProjection<string>
    {
        protected override bool RunsOnce => true;

        public string? CommandOf(EventEnvelope envelope) => envelope.Event as string;

        protected override long Apply(string command) => throw new BlamedException("it has killed two nodes");
    }

    private sealed class Inbox
    {
        public ConcurrentQueue<long> Numbers { get; } = [];

        public int Room { get; set; } = 2;

        public int Refusals { get; set; }
    }

    private sealed class Mails(Inbox inbox) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            if (inbox.Numbers.Count == inbox.Room)
            {
                inbox.Refusals++;
                throw new IOException("the inbox is full");
            }

            inbox.Numbers.Enqueue(envelope.SequenceNr);
            return Task.CompletedTask;
        }
    }
}
