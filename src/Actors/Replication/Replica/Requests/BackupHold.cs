using Actors.Membership;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Between the hold and the release of a backup, the leader lets commands wait. Reads continue.</summary>
/// <remarks>No safety depends on that: the applier refuses a release after any command. So a new leader knows of no hold.</remarks>
internal sealed class BackupHold(IActorRef replica, ITimerScheduler timers)
{
    private (UInt128 Cut, Epoch Epoch)? _hold;

    /// <summary>True when the request must wait.</summary>
    public bool Defers(in Request request, Epoch epoch) =>
        _hold?.Epoch == epoch && request.Kind is not RequestKind.Register && !Operation.KeepsState(Operation.KindOf(request));

    /// <summary>Called for each request that the leader has appended.</summary>
    public void OnOrdered(in Request request, Epoch epoch)
    {
        var isOfBackup = Operation.KindOf(request) is OperationKind.Hold or OperationKind.Release;
        if (!isOfBackup || request.Payload.Length < Operation.HeaderBytes)
            return;
        var operation = Operation.Decode(request.Payload);
        if (operation.Kind is OperationKind.Hold)
        {
            _hold = (operation.Backup, epoch);
            timers.StartSingleTimer(nameof(HoldEnds), new HoldEnds(operation.Backup), operation.HoldLimit);
        }
        else if (operation.Backup == _hold?.Cut)
        {
            replica.Tell(new HoldEnds(operation.Backup));
        }
    }

    /// <summary>False when this cut is not held.</summary>
    public bool TryEnd(UInt128 cut)
    {
        if (_hold?.Cut != cut)
            return false;
        _hold = null;
        return true;
    }
}

/// <summary>Replica → itself: the release was appended, or the hold has timed out.</summary>
internal sealed record HoldEnds(UInt128 Cut) : INoSerializationVerificationNeeded;
