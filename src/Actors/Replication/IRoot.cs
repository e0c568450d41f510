using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>What a node knows of the cluster's root, for its replicas. Thread-safe.</summary>
internal interface IRoot
{
    /// <summary>True when only the root may begin a durable group. False in a released cluster that has no root yet.</summary>
    bool BeginsGroups { get; }

    /// <summary>The present nodes, in the order of their names.</summary>
    IReadOnlyList<NodeId> Nodes { get; }

    /// <summary>The nodes that belong to a group, as last recorded; null without a record. The group itself may know better.</summary>
    IReadOnlyList<NodeId>? HoldersOf(GroupId group);

    /// <summary>The nodes that begin a lossy group whenever all of them are empty. Null where the settings decide.</summary>
    IReadOnlyList<NodeId>? FoundersOf(GroupSettings group);

    /// <summary>The reason why no group may take a node in; usually null.</summary>
    string? WhyNotJoin(NodeId node);

    /// <summary>Asks whether a replica may found its group without the root. If so, the root will hear of the first entry.</summary>
    bool MayFound(GroupSettings group, LogEntry? first);

    /// <summary>The first entry of a group, if this data folder may serve from its first view.</summary>
    LogEntry? FirstEntryOf(GroupId group);

    /// <summary>True when the root has begun a group, and the directory has never lost a record.</summary>
    bool VouchesForFounders(GroupId group);

    /// <summary>The reason why this node must not run a replica of a group; usually null.</summary>
    string? WhyBarred(GroupId group);

    /// <summary>Says that a group waits for nodes whose program lacks it; usually null.</summary>
    string? WhyLacking(GroupId group);

    /// <summary>The reason why a group must refuse commands and queries, because a restore comes first; usually null.</summary>
    string? WhyClosed(GroupId group);

    /// <summary>True for a group that is deleted, and for the shards of such a keyspace. It stays true.</summary>
    bool IsDeleted(GroupId group);

    /// <summary>The id of the latest generation of a created group's name. Any other id stays as it is.</summary>
    GroupId PresentOf(GroupId name);

    /// <summary>Called when the replica of a deleted group has ended.</summary>
    void Forget(GroupId group);

    /// <summary>Called when a replica has another role or view.</summary>
    void Note(ReplicaNote note);
}

/// <summary>Where a replica stands.</summary>
/// <param name="Nodes">The nodes that belong to the group.</param>
/// <param name="Last">The end of the replica's log.</param>
/// <param name="LostAt">The epoch of the last accepted loss; zero for none.</param>
internal sealed record ReplicaNote(
    GroupSettings Settings, ReplicaRole Role, Epoch Epoch, IReadOnlyList<NodeId> Nodes, LogPosition Last, Epoch LostAt)
{
    public bool Leads => Role is ReplicaRole.Primary or ReplicaRole.Head;
}

/// <summary>Local → node → replica: the root has news about these groups. Null stands for all groups.</summary>
internal sealed record RootChanged(IReadOnlyList<GroupId>? Groups) : INoSerializationVerificationNeeded;

/// <summary>What decides on the nodes of a group.</summary>
internal enum Placing : byte
{
    /// <summary>The settings and the operator. Only a decommission replaces a node.</summary>
    Members,

    /// <summary>The root keeps a number of copies.</summary>
    Copies,

    /// <summary>The balancer of the keyspace keeps a number of copies.</summary>
    Shard,

    /// <summary>The root keeps three copies, or five where there are five nodes.</summary>
    System,
}
