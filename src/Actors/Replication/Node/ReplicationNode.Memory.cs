using Actors.Storage;

namespace Actors.Replication;

// The replicas of this node have equal shares of its memory.
internal sealed partial class ReplicationNode
{
    private GroupMemory _share = GroupMemory.Unlimited;

    /// <summary>Returns the present share. When it has changed, the running replicas get it too.</summary>
    private GroupMemory ShareMemory()
    {
        if (_environment.Memory is not { } memory)
            return _share;
        var held = _groups.Keys       // the root is small, and has no history
            .Where(group => group != ReservedGroups.Root && Holds(group) && !_elsewhere.Contains(group)).ToList();
        var share = memory.ShareOf(held.Count) with { ShardLog = LogBudget.ShareOf(held.Count(group => _groups[group].SharesLog)) };
        if (_environment.Volume is { } volume)
            share = share with { StoredLog = LogBudget.ShareOf(held.Count, volume.LogBytes) };
        if (share != _share)
            ForwardToReplicas(_share = share);
        return _share;
    }
}
