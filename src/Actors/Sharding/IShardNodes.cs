using Actors.Balancing;
using Actors.Membership;

namespace Actors.Sharding;

/// <summary>The nodes of a cluster in which they come and go, for its keyspaces.</summary>
internal interface IShardNodes
{
    /// <summary>The nodes that are being decommissioned, or have been.</summary>
    IEnumerable<NodeId> Leaving { get; }

    /// <summary>See <see cref="Placement.Recorded"/>.</summary>
    IReadOnlyList<(GroupId Group, NodeId Node)> Copies { get; }

    JoinBudget Joins { get; }

    /// <summary>The settings with the nodes that may hold shards now, and their zones.</summary>
    KeyspaceSettings Present(KeyspaceSettings keyspace);

    /// <summary>True when enough nodes know the keyspace for its first map.</summary>
    bool MayBegin(KeyspaceSettings keyspace);
}
