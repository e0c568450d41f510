using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Knows which requests and entries add data. All others may use the reserve of a full disk.</summary>
internal sealed class DataGrowth(IStateMachine machine, Applier applier)
{
    private readonly bool _timersDelete = ((machine as IShardMachine)?.Inner ?? machine) is KeyValueMachine;

    /// <summary>True when the leader's look-ahead can measure each call.</summary>
    public bool IsMeasured => applier.OnceFrom > 0;

    /// <summary>Decides without the state. This is true of each entry that may add data, wherever it is applied.</summary>
    public bool AddsData(LogEntry entry) =>
        entry.Kind is EntryKind.Command or EntryKind.Operation && AddsData(entry.Payload, entry.Kind is EntryKind.Operation, AddsData);

    /// <inheritdoc cref="AddsData(LogEntry)"/>
    public bool AddsData(in Request request) => AddsData(request, AddsData);

    /// <inheritdoc cref="AddsData(LogEntry)"/>
    public bool AddsData(BacklogStep step) =>
        step.Kind is StepKind.Fire ? !_timersDelete : step.MayCallApplication || step.Kind is StepKind.Claim;

    /// <summary>At the leader: false also for a call that will be measured, and for a timer whose command adds no data.</summary>
    public bool SurelyNeedsRoom(in Request request)
    {
        var isMeasuredCommand = IsMeasured && request.Kind is RequestKind.Command
            && machine is IMayRunOnce once && once.IsSingleCall(request.Payload.Span);
        return !isMeasuredCommand && AddsData(request, SurelyNeedsRoom);
    }

    /// <inheritdoc cref="SurelyNeedsRoom(in Request)"/>
    public bool SurelyNeedsRoom(BacklogStep step)
    {
        if (!AddsData(step))
            return false;
        if (IsMeasured)
            return step.Kind is StepKind.Claim or StepKind.Complete;        // a result that must wait is stored
        return step.Kind is not StepKind.Fire || TimerAddsData(step.Key);
    }

    /// <inheritdoc cref="IKeepsDeletedData.WhyKept"/>
    public string? WhyKept(in Request request) =>
        request.Kind is RequestKind.Command ? (machine as IKeepsDeletedData)?.WhyKept(request.Payload.Span, applier.State) : null;

    private bool TimerAddsData(byte[] key)
    {
        try
        {
            return applier.Backlog?.Rows.TimerAddsData(key, applier.State) ?? true;
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            return true;
        }
    }

    private bool AddsData(in Request request, Func<BacklogStep, bool> stepAddsData) =>
        request.Kind is RequestKind.Command or RequestKind.Operation
        && AddsData(request.Payload, request.Kind is RequestKind.Operation, stepAddsData);

    private bool AddsData(ReadOnlyMemory<byte> payload, bool isOperation, Func<BacklogStep, bool> stepAddsData)
    {
        try
        {
            return isOperation ? AddsData(Operation.Decode(payload), stepAddsData) : machine.AddsData(payload.Span);
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            return true;
        }
    }

    private static bool AddsData(Operation operation, Func<BacklogStep, bool> stepAddsData)
    {
        if (operation.Kind is not OperationKind.BacklogSteps)
            return operation.Kind is OperationKind.BeginRestore or OperationKind.RestoreChunk;
        for (var steps = new ByteReader(operation.Content); steps.Remaining > 0;)
        {
            if (stepAddsData(BacklogStep.Read(ref steps)))
                return true;
        }

        return false;
    }
}
