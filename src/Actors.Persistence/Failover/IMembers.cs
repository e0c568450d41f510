namespace Actors.Persistence.Failover;

/// <summary>A member of the Akka cluster, as this process sees it.</summary>
/// <param name="HasCall">False for a member that takes no lease.</param>
/// <param name="IsJoining">True while other members may not know it yet.</param>
internal readonly record struct SeenMember(bool HasCall, bool IsJoining);

/// <summary>What a <see cref="LeaseRenewer"/> knows of its Akka cluster.</summary>
internal interface IMembers
{
    string Self { get; }

    /// <summary>The members by their runs. Empty until this member has joined.</summary>
    IReadOnlyDictionary<string, SeenMember> All { get; }

    /// <summary>How long a downed member without a lease may still work after its removal.</summary>
    TimeSpan Margin { get; }

    ReplicaPlacement Placement { get; }

    /// <summary>True when this member knows that most nodes of the journal are in its Akka cluster.</summary>
    bool HoldsJournal { get; }

    /// <summary>True when Akka's heartbeats of a member do not arrive here.</summary>
    bool IsUnheard(string run);

    /// <summary>Since when the run's port refuses connections, or belongs to another run; usually null. It is only a hint.</summary>
    TimeSpan? RefusesSince(string run);
}
