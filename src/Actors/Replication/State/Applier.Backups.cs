using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The operations for the backup of a cluster. The log alone decides whether a state has stood still.</summary>
internal sealed partial class Applier
{
    /// <summary>The refusal of an operation that the group's level lacks.</summary>
    public const string UnknownOperation = $"the state machine failed: {nameof(MalformedException)}";

    private static readonly byte[] HoldKey = [StateSpace.CoreSpace, 6];

    private byte[]? _hold;      // the release that the last hold waits for; null after an entry that may have changed the state

    /// <summary>The last release that found the state unchanged.</summary>
    public (UInt128 Cut, long Index) Released { get; private set; }

    /// <summary>Says why the group must not serve yet; usually null. See <see cref="IRoot.WhyClosed"/>.</summary>
    public Func<string?> WhyClosed { get; init; } = () => null;

    private void OperateForBackup(in Operation operation)
    {
        RequireLevel(GroupLevel.Backups);
        switch (operation.Kind)
        {
            case OperationKind.Hold when Restoring is { } restoring:
                throw new CommandRejectedException(restoring.Line);
            case OperationKind.Hold:
                _space.Set(HoldKey, _hold = new Operation(OperationKind.Release, operation.Backup, Revision, default).Encode());
                Describe(isEmpty: false);       // a scan may take long, and clients wait
                break;
            case OperationKind.Release when !operation.Encode().AsSpan().SequenceEqual(_hold):
                throw new CommandRejectedException("the group has continued before its release");
            case OperationKind.Release:
                Released = (operation.Backup, Position.Index);
                EndHold();
                break;
            case OperationKind.Advance:
                _context.ContinueFrom(operation.Number);
                break;
            default:
                Describe(isEmpty: operation.Number == 1 && !_space.Scan([], null).Any());
                break;
        }
    }

    private void Describe(bool isEmpty) =>
        new StateFacts(StateMachine, MachineLevel, isEmpty, _machine is not IBackupAware { SavesKeys: false }, Restoring)
        {
            Level = Level,
        }.Write(_reply);

    private void PlanRestore(in Operation operation)
    {
        RequireLevel(GroupLevel.RestorePlans);
        var plan = RestorePlan.Of(operation);
        if (plan.Fence < RestorePlan.In(_space)?.Fence)
            throw new CommandRejectedException(Restore.Superseded);
        (plan with { Fence = Math.Min(plan.Fence, Revision) }).SaveTo(_space);      // a loss may have set the revisions back
    }

    private void EndHoldBefore(in LogEntry entry)
    {
        var keepsState = entry.Kind is EntryKind.Register
            || (entry.Kind is EntryKind.Operation && Operation.KeepsState(entry.Payload.Span));
        if (!keepsState)
            EndHold();
    }

    private void EndHold() => _space.Set(HoldKey, _hold = null);
}
