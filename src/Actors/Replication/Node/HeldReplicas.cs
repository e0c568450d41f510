using Actors.Membership;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>The replicas of typed state machines that wait for the <see cref="ContractGate"/>.</summary>
internal sealed class HeldReplicas(ContractGate? gate, IStore store)
{
    private readonly SortedSet<GroupId> _held = [];

    /// <summary>False when the replica may start.</summary>
    public bool TryHold(GroupSettings group)
    {
        var mustWait = gate is { IsOpen: false } && MayBeTyped(group);
        if (mustWait)
            _held.Add(group.Id);
        else
            _held.Remove(group.Id);
        return mustWait;
    }

    /// <summary>Null unless a replica with data waits. Without an answer, an operator would take that data for lost.</summary>
    public MachineFault? FaultOf(GroupId group) => _held.Contains(group) && HasData(group)
        ? new MachineFault(ReplicaCondition.AwaitsContracts, ContractGate.WhyClosed)
        : null;

    public List<GroupId> TakeAll()
    {
        List<GroupId> held = [.. _held];
        _held.Clear();
        return held;
    }

    // The start of the replica reports a store that fails.
    private bool HasData(GroupId group)
    {
        try
        {
            return store.Get(Table.Meta, new GroupKeys(group).Genesis) is not null;
        }
        catch (StoreFailedException)
        {
            return true;
        }
    }

    // The start of the replica reports a factory that fails.
    private static bool MayBeTyped(GroupSettings group)
    {
        try
        {
            return MachineNames.TypeOf(group.StateMachine()).IsAssignableTo(typeof(IHasContracts));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return true;
        }
    }
}
