using Akka.Actor;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Repeats the messages of one hand-off of a shard, because Akka sends each of them only once.</summary>
/// <remarks>
/// A worker of the coordinator sends <c>BeginHandOff</c> to all regions, and after their answers <c>HandOff</c> to the shard's region.
/// If a connection loses one of these messages or answers, the shard has no home until <c>handoff-timeout</c>.
/// This class only repeats the worker's questions. The regions still give the answers, so no entity can run twice.
/// </remarks>
internal sealed class HandOffRepeater
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    private readonly ActorCell _worker;
    private readonly Gate _gate;
    private readonly string _shard;
    private readonly IActorRef _region;
    private readonly ISet<IActorRef> _remaining;        // the worker's own set of the regions that have not answered BeginHandOff

    private HandOffRepeater(ActorBase worker, ActorCell cell, Gate gate)
    {
        _worker = cell;
        _gate = gate;
        _shard = (string)HandOffRepeats.Shard!.GetValue(worker)!;
        _region = (IActorRef)HandOffRepeats.Region!.GetValue(worker)!;
        _remaining = (ISet<IActorRef>)HandOffRepeats.Remaining!.GetValue(worker)!;
    }

    /// <param name="gate">The gate of the coordinator.</param>
    public static void StartIfWorker(ActorBase actor, ActorCell cell, Gate gate)
    {
        if (HandOffRepeats.Use.IsComplete && actor.GetType() == HandOffRepeats.Worker)
            _ = new HandOffRepeater(actor, cell, gate).RunAsync();
    }

    private async Task RunAsync()
    {
        while (!_worker.IsTerminated)
        {
            await Task.Delay(Interval).ConfigureAwait(false);
            var hasSentHandOff = await IfWorkerWaitsAsync(RepeatBeginHandOff).ConfigureAwait(false);
            if (!hasSentHandOff || !await IsHandOffLostAsync().ConfigureAwait(false))
                continue;

            // The worker may just be taking the answer. It then ends before the second turn.
            if (await IfWorkerWaitsAsync(() => true).ConfigureAwait(false))
                await IfWorkerWaitsAsync(RepeatHandOff).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a step between two messages of the worker. It never completes if the worker ends first.</summary>
    private Task<bool> IfWorkerWaitsAsync(Func<bool> step)
    {
        if (_worker.IsTerminated)
            return Task.FromResult(false);
        return Task.Factory.StartNew(
            () => _gate.IsOpen && _worker.NumberOfMessages == 0 && step(),
            CancellationToken.None,
            TaskCreationOptions.RunContinuationsAsynchronously,
            _worker.TaskScheduler);
    }

    /// <returns>True when all regions have answered, so that the worker has sent <c>HandOff</c>.</returns>
    private bool RepeatBeginHandOff()
    {
        foreach (var region in _remaining)
            region.Tell(HandOffRepeats.Begin.For(_shard), _worker.Self);
        return _remaining.Count == 0;
    }

    private bool RepeatHandOff()
    {
        _region.Tell(HandOffRepeats.HandOff.For(_shard), _worker.Self);
        return true;
    }

    // A region drops the shard's buffered requests at each HandOff. So it gets no second one while it still works on the first.
    // The questions follow the first one through the mailboxes of the region and the shard.
    private async Task<bool> IsHandOffLostAsync()
    {
        var shard = Uri.EscapeDataString(_shard);
        try
        {
            await _region.Ask<ActorIdentity>(new Identify(null), AnswerLimit).ConfigureAwait(false);
            return !await ExistsAsync(shard).ConfigureAwait(false)
                || !await ExistsAsync(shard, ReservedIds.HandOffStopper).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private async Task<bool> ExistsAsync(params string[] path)
    {
        var identity = await new ActorSelection(_region, path).Ask<ActorIdentity>(new Identify(null), AnswerLimit).ConfigureAwait(false);
        return identity.Subject is not null;
    }
}
