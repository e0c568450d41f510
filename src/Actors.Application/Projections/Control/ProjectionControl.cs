using Actors.Membership;
using Actors.Replication;
using Actors.Timing;
using Actors.Typed;
using static Actors.Hosting.Projections.ControlRequest;

namespace Actors.Hosting.Projections;

/// <summary>Gives each slice of each projection to one node, and keeps the orders of operators.</summary>
/// <remarks>Time decides only when a slice moves. That each event counts once is the job of the fence in the target.</remarks>
[StateMachineName(ProjectionRoster.ControlMachine)]
internal sealed class ProjectionControl : StateMachine<ControlRequest, ControlReply>, IStateMachine, IAnswers<Poll, PollAnswer>
{
    public const int MaxSlices = 16;

    public static readonly GroupId Group = ProjectionRoster.ControlGroup;
    public static readonly TimeSpan BeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>A node without a beat or a poll for this time loses its slices.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, PollTable> _polls = [];      // by projection

    /// <summary>Measures the silence between polls.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    private StateDictionary<string, ProjectionRecord> Records => Dictionary<string, ProjectionRecord>("projections");

    private StateDictionary<string, ProjectionHistory> Histories => Dictionary<string, ProjectionHistory>("histories");

    private bool CanRecover => Call.State.LibraryLevel >= GroupLevel.ProjectionRecovery;

    private bool AnswersPolls => Call.State.LibraryLevel >= GroupLevel.ProjectionPolls;

    public PollAnswer Answer(Poll query)
    {
        if (Records.GetValueOrDefault(query.Name) is not { } record || !record.AllWorkersPoll())
        {
            _polls.Remove(query.Name);
            return new PollAnswer(null, []);
        }

        var table = _polls.GetValueOrDefault(query.Name) ?? (_polls[query.Name] = new PollTable(Time));
        var mayJudge = query.Beat is null || table.Note(query.Beat.Node);
        var silent = table.SilentAmong(record.Workers.ConvertAll(worker => worker.Node));
        var turns = query.Beat is { } beat && HasNoNews(record, beat) ? TurnsOf(record, beat.Node) : null;
        return new PollAnswer(turns, mayJudge ? silent : []);
    }

    // This includes the offsets of handlers, which would otherwise get the same events again and again.
    bool IStateMachine.AddsData(ReadOnlySpan<byte> command) => false;

    // Until the group has its level, a request gets the same refusal as from a version that cannot read it.
    protected override int LevelOf(ControlRequest command) => command switch
    {
        Delete when Call.State.LibraryLevel < GroupLevel.ProjectionDeletions => int.MaxValue,
        Skip or RebuildWithoutMessages or LookWithHistory when !CanRecover => int.MaxValue,
        FollowMove when Call.State.LibraryLevel < GroupLevel.JournalMoves => int.MaxValue,
        _ => GroupLevel.First,
    };

    protected override ControlReply Apply(ControlRequest command)
    {
        if (command is Delete)
        {
            Records.Remove(command.Name);
            Histories.Remove(command.Name);
            new Cells(Call, CellKind.Offsets, command.Name).Clear();
            return new ControlReply();
        }

        if (command is ListNames)
            return new ControlReply(Names: [.. Records.Keys]);
        if (command is Beat { Shape.Slices: < 1 or > MaxSlices })
            throw new CommandRejectedException($"a projection has 1 to {MaxSlices} slices");
        var record = Records.GetValueOrDefault(command.Name) ?? (command is Beat first ? ProjectionRecord.New(first.Shape, []) : null);
        if (command is LookWithHistory)
            return new ControlReply(Record: record) { History = HistoryOf(command.Name) };
        if (command is Look || record is null)
            return command is Note ? throw TurnIsOver() : new ControlReply(Record: record);

        RemoveSilent(record);
        if (CanRecover && record.Generation == 0)
            BeginGeneration(record, after: 0);
        switch (command)
        {
            case Beat beat: OnBeat(record, beat); break;
            case Leave leave: record.Workers.RemoveAll(worker => worker.Node == leave.Node); break;
            case Note note: OnNote(record, note); break;
            case Order { What: ProjectionOrder.Rebuild }: record = Rebuilt(command.Name, record, leavesOutMessages: false); break;
            case Order order: PauseOrResume(record, order.What is ProjectionOrder.Pause); break;
            case RebuildWithoutMessages: record = Rebuilt(command.Name, record, leavesOutMessages: true); break;
            case FollowMove move: record = Moved(move, record); break;
            case Skip skip: OnSkip(record, skip); break;
        }

        Assign(record);
        Records[command.Name] = record;
        return command is Beat { Node: var node }
            ? new ControlReply(TurnsOf(record, node)) { AnswersPolls = AnswersPolls }
            : new ControlReply();
    }

    // A query has no log time. So the beats go on while a slice waits for a retry, or for the end of a suspicion.
    private static bool HasNoNews(ProjectionRecord record, Beat beat)
    {
        var isKnown = record.Workers.Exists(worker => worker.Node == beat.Node && worker.Shape == beat.Shape);
        var hasStart = record.Start is not null || beat.Shape != record.Shape;
        var hasReported = beat.Reports.All(report => SliceOf(record, report.Turn) is not { } slice || slice.Report == report);
        return isKnown && hasStart && hasReported && record.Slices.All(Stays);

        bool Stays(SliceRecord slice) =>
            slice.RetryAt is null && SlicePlacement.Balanced(record, slice, DateTimeOffset.MaxValue) == slice.Node;
    }

    private static CommandRejectedException TurnIsOver() => new("the slice has another node or another task now");

    // The first slice clears the read model for all.
    private static Turn[] TurnsOf(ProjectionRecord record, string node) => [.. record.Slices.Index()
        .Where(slice => slice.Item.Node == node && (slice.Index == 0 || !record.IsClearing))
        .Select(slice => new Turn(slice.Index, slice.Item.Turn, record.TaskOf(slice.Item))
        {
            Generation = record.Generation,
            IsRetry = slice.Item.IsRetry,
        })];

    private static SliceRecord? SliceOf(ProjectionRecord record, Turn turn) =>
        record.Slices.ElementAtOrDefault(turn.Slice) is { } slice && slice.Turn == turn.Number ? slice : null;

    private static void EndStop(SliceRecord slice)
    {
        slice.StoppedBy = null;
        slice.RetryAt = null;
        slice.LastRetry = null;
    }

    private ProjectionHistory HistoryOf(string name) => Histories.GetValueOrDefault(name) ?? ProjectionHistory.None;

    // The command may add a node that does not poll. The others then need time to notice that they must beat again.
    private void RemoveSilent(ProjectionRecord record)
    {
        if (record.AllWorkersPoll())
        {
            for (var i = 0; i < record.Workers.Count; i++)
                record.Workers[i] = record.Workers[i] with { Seen = Context.Timestamp };
        }

        record.Workers.RemoveAll(worker => worker.IsSilentAt(Context.Timestamp));
    }

    private void OnBeat(ProjectionRecord record, Beat beat)
    {
        var worker = new WorkerRecord(beat.Node, beat.Shape, Context.Timestamp) { Polls = beat.Polls && AnswersPolls };
        record.Workers.RemoveAll(other => other.Node == beat.Node && other.Shape != beat.Shape);
        if (record.Workers.FindIndex(other => other.Node == beat.Node) is >= 0 and var known)
            record.Workers[known] = worker with { FailedAt = record.Workers[known].FailedAt };
        else
            record.Workers.Add(worker);
        foreach (var report in beat.Reports)
            SliceOf(record, report.Turn)?.Report = report;
        if (!CanRecover || beat.Shape != record.Shape)
            return;
        var hasOffsets = record.Slices.Any(slice => slice.Report is { Offset.Length: > 0 });
        record.Start ??= hasOffsets ? "" : beat.Start ?? "";
        record.IsStateMachine |= beat.IsStateMachine;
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
            case SliceNews.Stopped: OnStopped(record, slice, note); break;
            case SliceNews.Cleared:
                record.IsClearing = false;
                record.EarlierShape = null;
                BeginTurn(slice);
                break;
            case SliceNews.Recovered when CanRecover: slice.StoppedBy = null; break;
            case SliceNews.Missed when CanRecover: slice.HasMissedEvents = true; break;
            case SliceNews.Stuck when CanRecover:
                Suspect(record, slice.Node);
                Move(slice, SlicePlacement.AfterFailure(record));
                break;
            case SliceNews.Projected when CanRecover:
                var ranges = (note.Projected ?? []).Take(ProjectionHistory.MaxRanges);
                Histories[note.Name] = HistoryOf(note.Name) with { Projected = [.. ranges] };
                break;
        }
    }

    private void OnStopped(ProjectionRecord record, SliceRecord slice, Note note)
    {
        slice.StoppedBy = note.Error;
        slice.IsRetry = false;
        BeginTurn(slice);
        if (!CanRecover || note.Retry is not { } retry)
            return;
        var backoff = new Backoff(TimeSpan.FromTicks(Math.Max(retry.Pause.Ticks, 1)), Retry.LongestPause);
        var previous = slice.LastRetry is { } last && last.Event == retry.Event ? last.Pause : TimeSpan.Zero;
        slice.LastRetry = retry with { Pause = backoff.Next(previous) };
        slice.RetryAt = Context.Timestamp + slice.LastRetry.Pause;
        Suspect(record, slice.Node);
    }

    private void OnSkip(ProjectionRecord record, Skip skip)
    {
        var history = HistoryOf(skip.Name);
        var skips = history.Skips.Where(other => other != skip.Event).Append(skip.Event).TakeLast(ProjectionHistory.MaxSkips);
        Histories[skip.Name] = history with { Skips = [.. skips] };
        foreach (var slice in record.Slices)
        {
            EndStop(slice);
            BeginTurn(slice);
        }
    }

    private void PauseOrResume(ProjectionRecord record, bool pauses)
    {
        record.IsPaused = pauses;
        foreach (var slice in record.Slices)
        {
            slice.IsRetry = false;
            slice.RetryAt = null;
            if (!pauses)
                EndStop(slice);
            BeginTurn(slice);
        }
    }

    private ProjectionRecord Rebuilt(string name, ProjectionRecord old, bool leavesOutMessages)
    {
        if (leavesOutMessages && !old.IsStateMachine)
            throw new CommandRejectedException($"projection '{name}' is no state machine, so it has no messages and effects to leave out");
        var record = ProjectionRecord.New(old.Workers.LastOrDefault()?.Shape ?? old.Shape, old.Workers);
        record.IsClearing = true;
        Array.ForEach(record.Slices, BeginTurn);
        if (!CanRecover)
            return record;
        BeginGeneration(record, after: old.Generation);
        record.Start = record.Shape.Source == old.Shape.Source ? old.Start : null;
        record.IsStateMachine = old.IsStateMachine;
        record.LeavesOutMessages = leavesOutMessages;
        record.EarlierShape = old.EarlierShape ?? old.Shape;
        Histories[name] = HistoryOf(name) with { Skips = [] };
        return record;
    }

    private ProjectionRecord Moved(FollowMove move, ProjectionRecord old)
    {
        var record = Rebuilt(move.Name, old, leavesOutMessages: false);
        if (record.Shape != move.Shape || old.Shape.Source == move.Shape.Source)
            throw new CommandRejectedException($"projection '{move.Name}' has changed meanwhile, or a node still reads its old journal");
        record.LeavesOutMessages = true;
        if (old.IsStateMachine)
            Histories[move.Name] = ProjectionHistory.None with { Projected = [new(move.Shape with { Slices = 1 }, 0, move.CopiedUpTo)] };
        else
            record.Start = string.Join('.', move.CopiedUpTo);
        return record;
    }

    /// <summary>The number follows the time, because a journal may come from the backup of another cluster.</summary>
    private void BeginGeneration(ProjectionRecord record, long after)
    {
        record.Generation = Math.Max(after + 1, Context.Timestamp.ToUnixTimeMilliseconds());
        Array.ForEach(record.Slices, BeginTurn);
    }

    private void Suspect(ProjectionRecord record, string node)
    {
        if (record.Workers.FindIndex(worker => worker.Node == node) is >= 0 and var known)
            record.Workers[known] = record.Workers[known] with { FailedAt = Context.Timestamp };
    }

    private void Assign(ProjectionRecord record)
    {
        foreach (var slice in record.Slices)
        {
            // After a restore, log time may be long before the stored times.
            if (slice.RetryAt <= Context.Timestamp || slice.RetryAt > Context.Timestamp + Retry.LongestPause)
            {
                slice.RetryAt = null;
                slice.IsRetry = true;
                slice.Node = SlicePlacement.AfterFailure(record);
                BeginTurn(slice);
            }

            Move(slice, SlicePlacement.Balanced(record, slice, Context.Timestamp));
        }
    }

    private void Move(SliceRecord slice, string node)
    {
        if (slice.Node == node)
            return;
        slice.Node = node;
        BeginTurn(slice);
    }

    private void BeginTurn(SliceRecord slice)
    {
        (slice.Turn, slice.IsOpen, slice.Report) = (Context.Index, false, slice.Report is { } old ? old with { Error = "" } : null);
        slice.IsRetry &= slice.StoppedBy is not null;
    }
}
