using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>The leader defers requests during a <see cref="BackupHold"/>, and while an entry waits for the group's wall time.</summary>
internal abstract partial class Replica
{
    private TimeSpan? _awaitsLevelUntil;
    private bool _awaitsClocks;

    /// <summary>False when the request must wait for the clocks. Later ones wait behind it, so that they keep their order.</summary>
    /// <param name="wallTime">0 when the entry needs none.</param>
    private bool TryStamp(in Request request, out long wallTime)
    {
        wallTime = 0;
        if (request.Kind is RequestKind.Register)
            return true;
        if (_awaitsClocks)
            return false;
        if (!NeedsWallTime(request))
            return true;
        wallTime = _groupClock.Read()?.Stamp ?? 0;
        if (wallTime > 0)
            return true;
        _awaitsClocks = true;
        Timers.StartSingleTimer(ClocksLate.Instance, ClocksLate.Instance, _settings.HeartbeatInterval);
        return false;
    }

    private bool NeedsWallTime(in Request request)
    {
        if (_applier.Backlog is not { } backlog)
            return false;
        var payload = request.Payload.Span;
        var usesTime = request.Kind is RequestKind.Operation ? Operation.IsOfBacklog(payload) : backlog.Rows.NeedsWallTime(payload);
        return usesTime && (_applier.Level >= GroupLevel.Backlogs || MayRiseSoon());
    }

    // An entry that is not applied yet may raise the level. A new group rises when its slowest member has answered.
    private bool MayRiseSoon()
    {
        if (_termsAt > _applier.Position.Index || !KnowsReplies)
            return true;
        _awaitsLevelUntil ??= Now + _settings.ElectionTimeout;
        return Now < _awaitsLevelUntil;
    }

    private void OnClockReport(ClockReport m)
    {
        if (m.Run != _environment.Run)
            return;
        _groupClock.Note(m);
        _backlog.OnClockReport();
        EndWaitForClocks();
    }

    private void EndWaitForClocks()
    {
        if (!_awaitsClocks)
            return;
        _awaitsClocks = false;
        AnswerDeferred();
    }

    private void OnHoldEnds(HoldEnds m)
    {
        if (_backupHold.TryEnd(m.Cut))
            AnswerDeferred();
    }

    private void AnswerDeferred()
    {
        var requests = _deferred.TakeAll(Epoch);
        if (!IsLeader || IsClosed)
            return;
        foreach (var (message, request) in requests)
        {
            if (Answer(message, request) is { } reply)
                _clients.SendReplies(message.ReplyTo, message.Number, [reply]);
        }
    }

    private sealed class ClocksLate : INoSerializationVerificationNeeded
    {
        public static readonly ClocksLate Instance = new();
    }
}
