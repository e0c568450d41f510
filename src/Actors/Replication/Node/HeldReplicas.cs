using Actors.Membership;

namespace Actors.Replication;

/// <summary>The replicas of typed state machines that wait for the <see cref="ContractGate"/>. To their groups, they are down.</summary>
internal sealed class HeldReplicas(ContractGate? gate)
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

    public List<GroupId> TakeAll()
    {
        List<GroupId> held = [.. _held];
        _held.Clear();
        return held;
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
