using Actors.Membership;

namespace Actors.Replication;

/// <summary>What <see cref="ReplicaInspection"/> reads of the protocol.</summary>
internal interface IProtocolStatus
{
    ReplicaRole Role { get; }

    /// <inheritdoc cref="IMemberReports.View"/>
    View? View { get; }

    /// <summary>The replica that takes the clients' requests, as far as this replica knows; none when it knows of none.</summary>
    NodeId Leader { get; }

    /// <inheritdoc cref="IClientRouting.KnownLeader"/>
    NodeId KnownLeader { get; }

    /// <summary>True when no other replica has applied more entries.</summary>
    bool HasLatest { get; }

    ProtocolDetails Details { get; }
}

/// <summary>The facts of a protocol that only an operator reads. Most of them are members of <see cref="ReplicaStatus"/>.</summary>
/// <param name="WhyWritesWait">One line; usually null.</param>
/// <param name="ChangeWaits">True when the directory is late with its decision on a change of protocol.</param>
internal sealed record ProtocolDetails(
    string? WhyWritesWait,
    bool ChangeWaits,
    ReplicaCondition DiskConditions,
    IEnumerable<MemberId> Trailing,
    IReadOnlyList<Loss> Losses,
    Execution Execution,
    int HighestMachineLevel,
    BacklogStatus? Backlog);
