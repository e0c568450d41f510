using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence.Projections;

/// <summary>Offers this node for a projection, and runs the slices that it gets.</summary>
internal sealed class ProjectionWorker(ProjectionParts parts, Jobs jobs)
{
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromMilliseconds(500);

    private readonly Jobs _jobs = jobs.Part();
    private volatile SliceRun[] _runs = [];
    private string? _start;
    private bool _mayPoll;

    public ProjectionParts Parts => parts;

    public IReadOnlyList<SliceRun> Runs => _runs;

    public void Start() => _jobs.Repeat($"offer to run the projection {parts.Name}", ProjectionControl.BeatInterval, _ => BeatAsync());

    /// <summary>Gives the slices back, so that other nodes need not wait for this one's silence.</summary>
    public async Task LeaveAsync()
    {
        _jobs.Stop();
        await BrieflyAsync(Task.WhenAll(_runs.Select(run => run.Ended))).ConfigureAwait(false);
        await BrieflyAsync(parts.TellAsync(new ControlRequest.Leave(parts.Name, parts.Node))).ConfigureAwait(false);

        async Task BrieflyAsync(Task work) =>
            await work.WaitAsync(LeaveLimit, parts.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<string> EndOfJournalAsync()
    {
        if (await parts.FindJournal().ConfigureAwait(false) is not { } journal)
            return "";
        var (_, last) = await LastEvents.FindAsync(journal, "", count: 0).ConfigureAwait(false);
        return string.Join('.', last);
    }

    /// <summary>Submits the beat only if it changes something, so that a projection at rest writes nothing.</summary>
    private async Task<Turn[]> TurnsAsync(ControlRequest.Beat beat)
    {
        var answer = _mayPoll ? await TryPollAsync(beat).ConfigureAwait(false) : null;
        if (answer is { Turns: { } turns, Silent: [] })
            return turns;
        foreach (var node in answer?.Silent ?? [])
            await parts.TellAsync(new ControlRequest.Leave(parts.Name, node)).ConfigureAwait(false);
        _jobs.Stopping.ThrowIfCancellationRequested();      // a beat after this node's leave would bring it back
        var reply = await parts.TellAsync(beat with { Polls = answer is not null }).ConfigureAwait(false);
        _mayPoll = reply.AnswersPolls;
        return reply.Turns!;
    }

    private async Task<PollAnswer?> TryPollAsync(ControlRequest.Beat beat)
    {
        try
        {
            return await parts.PollAsync(beat).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            return null;        // a lossy group has no barriers
        }
    }

    private async Task BeatAsync()
    {
        if (parts.Settings.StartFrom is StartFrom.Now)
            _start ??= await EndOfJournalAsync().ConfigureAwait(false);
        var beat = new ControlRequest.Beat(parts.Name, parts.Node, parts.Shape, [.. _runs.Select(run => run.Report).OfType<SliceReport>()])
        {
            Start = _start,
            IsStateMachine = parts.Target is MachineTarget,
        };
        var turns = await TurnsAsync(beat).ConfigureAwait(false);
        var over = Array.FindAll(_runs, run => !turns.Contains(run.Turn));
        foreach (var run in over)
            run.Stop();
        _runs = Array.ConvertAll(turns, turn => Array.Find(_runs, run => run.Turn == turn) ?? Begin(turn));

        SliceRun Begin(Turn turn)
        {
            var run = new SliceRun(parts, turn, _jobs.Part());
            run.Start(Task.WhenAll(over.Select(earlier => earlier.Ended)));
            return run;
        }
    }
}
