using Akka.Cluster;

namespace Actors.Persistence.Failover;

/// <summary>A member of the Akka cluster, as this process sees it.</summary>
/// <param name="HasCall">False for a member that takes no lease.</param>
internal readonly record struct SeenMember(bool HasCall, MemberStatus Status = MemberStatus.Up, JoinAck Ack = JoinAck.NotNeeded)
{
    public bool IsJoining => Status is MemberStatus.Joining;

    public bool IsGone => Status is MemberStatus.Exiting or MemberStatus.Down;
}

/// <summary>What a <see cref="LeaseRenewer"/> knows of its Akka cluster.</summary>
internal interface IMembers
{
    string Self { get; }

    /// <summary>The members by their runs. Empty until this member has joined.</summary>
    IReadOnlyDictionary<string, SeenMember> All { get; }

    /// <summary>How long a downed member without a lease may still work after its removal.</summary>
    TimeSpan Margin { get; }

    ReplicaPlacement Placement { get; }

    /// <summary>How often Akka gossips, and lets its leader act.</summary>
    TimeSpan GossipInterval { get; }

    /// <summary>True while Akka's leader must wait, because a member is unreachable, or because too few have joined.</summary>
    bool WaitsForOthers { get; }

    /// <summary>True when this member knows that these runs are most nodes of the journal.</summary>
    bool AreJournalQuorum(IEnumerable<string> runs);

    /// <summary>True when Akka's heartbeats of a member do not arrive here.</summary>
    bool IsUnheard(string run);

    /// <summary>Since when the run's port refuses connections, or belongs to another run; usually null. It is only a hint.</summary>
    TimeSpan? RefusesSince(string run);
}
