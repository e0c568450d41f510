using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

/// <summary>A state machine with timers, messages and effects is rebuilt.</summary>
public sealed class RebuildTests : ProjectionNode
{
    private const string Effects = "effects";
    private const string Events = "events";

    private TypedGroup<string, long> Model => new(GroupOf<Reminders>());

    [Fact, Gate]
    public async Task A_rebuild_removes_the_timers_of_events_that_are_gone()
    {
        More = akka => akka.WithProjectionPart<Reminders>(Name, Source.All, new() { AcceptGaps = true });
        await StartAsync();
        await WriteAsync("a", 1, 4_500);
        await Sys.WaitForProjectionAsync(Name, "a", Limit);
        Assert.Equal(4_500, (await BacklogAsync()).Timers);
        await (await JournalAsync("a")).DeleteAsync("a", 4_498);

        await Admin.RebuildWithMessagesAsync(Name);

        await Sys.WaitForProjectionAsync(Name, "a", Limit);
        Assert.Equal((2, 2), ((await BacklogAsync()).Timers, await Model.QueryAsync(Events)));
    }

    [Fact, Gate]
    public async Task Only_events_that_it_has_not_got_before_send_and_emit_also_with_another_source_and_other_slices()
    {
        More = akka => akka.WithProjectionPart<Reminders>(Name, Source.Tag("2"), new() { Slices = 3 });
        await StartAsync(groups: 2);
        await WriteTenAsync(1, 4);
        Assert.Equal((10, 10, 10), await OutputAsync());
        await Admin.PauseAsync(Name);
        await WriteTenAsync(5, 8);
        More = akka => akka.WithProjectionPart<Reminders>(Name, Source.All, new() { Slices = 2 });
        await StartAsync(groups: 2);
        await SliceAsync(slice => slice.Error.EndsWith("or rebuild it", StringComparison.Ordinal));

        await Admin.RebuildWithoutMessagesAsync(Name);
        await Admin.RebuildWithoutMessagesAsync(Name);
        Assert.Equal((120, 120, 120), await OutputAsync());

        await Admin.RebuildWithMessagesAsync(Name);
        Assert.Equal((120, 240, 240), await OutputAsync());
    }

    [Fact, Gate]
    public async Task A_rebuild_that_would_send_or_emit_again_needs_a_choice()
    {
        More = akka => akka.WithProjectionPart<Reminders>(Name, Source.All).WithProjectionPart<Handler>("mails", Source.All);
        await StartAsync();
        await WriteTenAsync(1, 1);
        Assert.Equal((10, 10, 10), await OutputAsync());
        await Sys.WaitForProjectionAsync("mails", "0", Limit);
        var withoutProgram = new ProjectionAdmin(Replication.Group(ProjectionControl.Group), TimeProvider.System);

        Assert.Contains("again: choose --with-messages or --without-messages", await RefusalAsync(Admin, Name));
        Assert.Contains("confirm that with --with-messages", await RefusalAsync(Admin, "mails"));
        Assert.Contains("is not in this node's program", await RefusalAsync(withoutProgram, Name));

        Assert.Equal((10, 10, 10), await OutputAsync());

        static async Task<string> RefusalAsync(ProjectionAdmin admin, string name) =>
            (await Assert.ThrowsAsync<OperationFailedException>(() => admin.RebuildAsync(name))).Message;
    }

    [Fact, Gate]
    public async Task A_handler_has_no_messages_to_leave_out()
    {
        More = akka => akka.WithProjectionPart<Handler>(Name, Source.All);
        await StartAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Running);

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => Admin.RebuildWithoutMessagesAsync(Name));

        Assert.EndsWith("projection 'counts' is no state machine, so it has no messages and effects to leave out", refusal.Message);
    }

    private async Task<Replication.BacklogStatus> BacklogAsync() => (await Replication.StatusAsync(new(Name), Limit))[0].Backlog!;

    private async Task<(long Events, long Messages, long Effects)> OutputAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, 10).Select(id => Sys.WaitForProjectionAsync(Name, $"{id}", Limit)));
        var backlog = await BacklogAsync();
        return (await Model.QueryAsync(Events), backlog.Messages + backlog.Parked, await Model.QueryAsync(Effects));
    }

    private sealed class Reminders : MessagingStateMachine<string, long, string>, IProjection<string>
    {
        protected override bool RunsOnce => true;

        public string? CommandOf(EventEnvelope envelope) => (string)envelope.Event;

        protected override long Apply(string command)
        {
            if (command is Effects)
                return new Cells(Call, CellKind.Effects, "waiting").Count;
            if (command is Events)
                return Counter(Events).Value;
            Schedule(command, TimeSpan.FromDays(1), "remind");
            if (command[0] is not 'a')
            {
                Send("absent", command);
                Emit(command);
            }

            return Counter(Events).Add(1);
        }
    }

    private sealed class Handler : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation) => Task.CompletedTask;
    }
}
