using Actors.Membership;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Between the hold and the release of a backup, the leader lets commands wait. Reads continue.</summary>
/// <remarks>No safety depends on that: the applier refuses a release after any command. So a new leader knows of no hold.</remarks>
internal abstract partial class Replica
{
    private readonly OrderedDictionary<(LogPosition Session, long Sequence), (Requests Message, Request Request)> _deferred = [];
    private (UInt128 Cut, Epoch Epoch)? _holding;
    private Epoch _deferredIn;
    private long _deferredBytes;

    /// <summary>True when the request must wait.</summary>
    private bool Defer(Requests m, in Request request)
    {
        if (_holding?.Epoch != Epoch || request.Kind is RequestKind.Register
            || Operation.KeepsState(Operation.KindOf(request)))
        {
            return false;
        }

        KeepDeferred(m, request);
        return true;
    }

    /// <summary>If too many requests wait, this one is dropped, and its client sends it again.</summary>
    private void KeepDeferred(Requests m, in Request request)
    {
        if (_deferredIn != Epoch)
            TakeDeferred();
        _deferredIn = Epoch;
        if (_deferred.Count < _settings.MaxPendingEntries / 2 && _deferredBytes < _settings.MaxPendingBytes / 2
            && _deferred.TryAdd((m.Session, request.Sequence), (m, request)))
        {
            _deferredBytes += request.Payload.Length;
        }
    }

    private void OnOperationOrdered(ReadOnlyMemory<byte> payload)
    {
        if (payload.Length != Operation.HeaderBytes || payload.Span[0] is not ((byte)OperationKind.Hold or (byte)OperationKind.Release))
            return;
        var operation = Operation.Decode(payload);
        if (operation.Kind is OperationKind.Release)
        {
            if (operation.Backup == _holding?.Cut)
                Self.Tell(new HoldEnds(operation.Backup));
            return;
        }

        _holding = (operation.Backup, Epoch);
        var limit = operation.HoldLimit;
        Timers.StartSingleTimer(nameof(HoldEnds), new HoldEnds(operation.Backup), limit);
    }

    private void OnHoldEnds(HoldEnds m)
    {
        if (_holding?.Cut != m.Cut)
            return;
        _holding = null;
        AnswerDeferred();
    }

    private void AnswerDeferred()
    {
        foreach (var (message, request) in TakeDeferred())
        {
            if (IsLeader && _deferredIn == Epoch && !IsClosed && Answer(message, request) is { } reply)
                SendReplies(message.ReplyTo, message.Number, [reply]);
        }
    }

    private List<(Requests Message, Request Request)> TakeDeferred()
    {
        var deferred = _deferred.Values.ToList();
        _deferred.Clear();
        _deferredBytes = 0;
        return deferred;
    }

    private sealed record HoldEnds(UInt128 Cut) : INoSerializationVerificationNeeded;
}
