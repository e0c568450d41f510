using Actors.Storage;

namespace Actors.Replication;

// The replicas of this node have equal shares of its memory.
public sealed partial class ReplicationNode
{
    private GroupMemory _share = GroupMemory.Unlimited;

    /// <summary>Returns the present share. When it has changed, the running replicas get it too.</summary>
    private GroupMemory ShareMemory()
    {
        var share = _environment.Memory?.ShareOf(       // the root is small, and has no history
            _groups.Keys.Count(group => group != ReservedGroups.Root && Holds(group) && !_elsewhere.Contains(group)));
        if (share is not null && share != _share)
            ForwardToReplicas(_share = share);
        return _share;
    }
}
