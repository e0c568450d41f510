using Actors.Membership;

namespace Actors.Replication;

/// <summary>What <see cref="ClientResponder"/> reads of the protocol, and tells the clients.</summary>
internal interface IClientRouting
{
    /// <summary>The leader that clients should ask, if it was heard lately.</summary>
    NodeId KnownLeader { get; }

    /// <summary>True when this replica knows of no quorum on its side of a partition, so no replica there can serve.</summary>
    bool IsCutOff { get; }

    /// <summary>The age of a stale read: the state has every write that was acknowledged longer ago.</summary>
    TimeSpan Age { get; }

    /// <inheritdoc cref="Replies.ReadsHere"/>
    bool ReadsHere { get; }

    /// <inheritdoc cref="Replies.Readers"/>
    IReadOnlyList<NodeId> Readers { get; }
}
