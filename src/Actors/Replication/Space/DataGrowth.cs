using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Knows which requests and entries add data. All others may use the reserve of a full disk.</summary>
internal sealed class DataGrowth(IStateMachine machine)
{
    private readonly bool _timersDelete = ((machine as IShardMachine)?.Inner ?? machine) is KeyValueMachine;

    public bool AddsData(in Request request) =>
        request.Kind is RequestKind.Command or RequestKind.Operation && AddsData(request.Payload, request.Kind is RequestKind.Operation);

    public bool AddsData(LogEntry entry) =>
        entry.Kind is EntryKind.Command or EntryKind.Operation && AddsData(entry.Payload, entry.Kind is EntryKind.Operation);

    private bool AddsData(ReadOnlyMemory<byte> payload, bool isOperation)
    {
        try
        {
            return isOperation ? AddsData(Operation.Decode(payload)) : machine.AddsData(payload.Span);
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            return true;
        }
    }

    private bool AddsData(Operation operation)
    {
        if (operation.Kind is not OperationKind.BacklogSteps)
            return operation.Kind is OperationKind.BeginRestore or OperationKind.RestoreChunk;
        for (var steps = new ByteReader(operation.Content); steps.Remaining > 0;)
        {
            var kind = BacklogStep.Read(ref steps).Kind;
            var callsApplication = kind is StepKind.Deliver or StepKind.Return or StepKind.Claim or StepKind.Complete;
            if (callsApplication || (kind is StepKind.Fire && !_timersDelete))
                return true;
        }

        return false;
    }
}
