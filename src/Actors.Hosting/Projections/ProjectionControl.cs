using Actors.Membership;
using Actors.Replication;
using Actors.Typed;
using static Actors.Hosting.Projections.ControlRequest;

namespace Actors.Hosting.Projections;

/// <summary>Gives each slice of each projection to one node, and keeps the orders of operators.</summary>
/// <remarks>Time decides only when a slice moves. That each event counts once is the job of the fence in the target.</remarks>
[StateMachineName("Actors.Hosting.Projections.ProjectionControl")]
internal sealed class ProjectionControl : StateMachine<ControlRequest, ControlReply>, IStateMachine
{
    public const int MaxSlices = 16;

    public static readonly GroupId Group = new("projections");
    public static readonly TimeSpan BeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>A node without a beat for this time loses its slices.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    private StateDictionary<string, ProjectionRecord> Records => Dictionary<string, ProjectionRecord>("projections");

    // This includes the offsets of handlers, which would otherwise get the same events again and again.
    bool IStateMachine.AddsData(ReadOnlySpan<byte> command) => false;

    // Until the group has that level, a deletion gets the same refusal as from a version that cannot read it.
    protected override int LevelOf(ControlRequest command) =>
        command is Delete && Call.State.LibraryLevel < GroupLevel.ProjectionDeletions ? int.MaxValue : GroupLevel.First;

    protected override ControlReply Apply(ControlRequest command)
    {
        if (command is Delete)
        {
            Records.Remove(command.Name);
            new Cells(Call, CellKind.Offsets, command.Name).Clear();
            return new ControlReply();
        }

        if (command is ListNames)
            return new ControlReply(Names: [.. Records.Keys]);
        if (command is Beat { Shape.Slices: < 1 or > MaxSlices })
            throw new CommandRejectedException($"a projection has 1 to {MaxSlices} slices");
        var record = Records.GetValueOrDefault(command.Name) ?? (command is Beat first ? ProjectionRecord.New(first.Shape, []) : null);
        if (command is Look || record is null)
            return command is Note ? throw TurnIsOver() : new ControlReply(Record: record);

        record.Workers.RemoveAll(worker => worker.IsSilentAt(Context.Timestamp));
        switch (command)
        {
            case Beat beat: OnBeat(record, beat); break;
            case Leave leave: record.Workers.RemoveAll(worker => worker.Node == leave.Node); break;
            case Note note: OnNote(record, note); break;
            case Order order: record = OnOrder(record, order.What); break;
        }

        Assign(record);
        Records[command.Name] = record;
        return new ControlReply(command is Beat { Node: var node } ? TurnsOf(record, node) : null);
    }

    private static CommandRejectedException TurnIsOver() => new("the slice has another node or another task now");

    // The first slice clears the read model for all.
    private static Turn[] TurnsOf(ProjectionRecord record, string node) => [.. record.Slices.Index()
        .Where(slice => slice.Item.Node == node && (slice.Index == 0 || !record.IsClearing))
        .Select(slice => new Turn(slice.Index, slice.Item.Turn, record.TaskOf(slice.Item)))];

    private static SliceRecord? SliceOf(ProjectionRecord record, Turn turn) =>
        record.Slices.ElementAtOrDefault(turn.Slice) is { } slice && slice.Turn == turn.Number ? slice : null;

    private void OnBeat(ProjectionRecord record, Beat beat)
    {
        var worker = new WorkerRecord(beat.Node, beat.Shape, Context.Timestamp);
        record.Workers.RemoveAll(other => other.Node == beat.Node && other.Shape != beat.Shape);
        if (record.Workers.FindIndex(other => other.Node == beat.Node) is >= 0 and var known)
            record.Workers[known] = worker;
        else
            record.Workers.Add(worker);
        foreach (var report in beat.Reports)
            SliceOf(record, report.Turn)?.Report = report;
    }

    private void OnNote(ProjectionRecord record, Note note)
    {
        var slice = SliceOf(record, note.Turn) ?? throw TurnIsOver();
        switch (note.News)
        {
            case SliceNews.Opened: slice.IsOpen = true; break;
            case SliceNews.Skipped when slice.LastSkipped != note.Error:
                (slice.Skipped, slice.LastSkipped) = (slice.Skipped + 1, note.Error);
                break;
            case SliceNews.Stopped:
                slice.StoppedBy = note.Error;
                BeginTurn(slice);
                break;
            case SliceNews.Cleared:
                record.IsClearing = false;
                BeginTurn(slice);
                break;
        }
    }

    private ProjectionRecord OnOrder(ProjectionRecord record, ProjectionOrder order)
    {
        if (order is ProjectionOrder.Rebuild)
        {
            record = ProjectionRecord.New(record.Workers.LastOrDefault()?.Shape ?? record.Shape, record.Workers);
            record.IsClearing = true;
        }

        record.IsPaused = order is ProjectionOrder.Pause;
        foreach (var slice in record.Slices)
        {
            slice.StoppedBy = record.IsPaused ? slice.StoppedBy : null;
            BeginTurn(slice);
        }

        return record;
    }

    /// <summary>Moves the slices of nodes that are gone, and of those that have two more than another node.</summary>
    private void Assign(ProjectionRecord record)
    {
        var nodes = record.Workers.Where(worker => worker.Shape == record.Shape).Select(worker => worker.Node).ToList();
        foreach (var slice in record.Slices)
        {
            var idlest = nodes.MinBy(LoadOf) ?? "";
            if (slice.Node != idlest && (!nodes.Contains(slice.Node) || LoadOf(slice.Node) > LoadOf(idlest) + 1))
            {
                slice.Node = idlest;
                BeginTurn(slice);
            }
        }

        int LoadOf(string node) => record.Slices.Count(slice => slice.Node == node);
    }

    private void BeginTurn(SliceRecord slice) =>
        (slice.Turn, slice.IsOpen, slice.Report) = (Context.Index, false, slice.Report is { } old ? old with { Error = "" } : null);
}
