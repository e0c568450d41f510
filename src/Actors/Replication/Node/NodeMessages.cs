using System.ComponentModel;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Replica → its supervisor: the present role of the replica.</summary>
internal sealed record RoleChanged(GroupId Group, ReplicaRole Role) : INoSerializationVerificationNeeded;

/// <summary>Replica → its supervisor: whether the replica answers reads by a lease. The node renews the lease while it does.</summary>
internal sealed record ReadsByLease(GroupId Group, bool Does) : INoSerializationVerificationNeeded;

/// <summary>Node → replica: the group was in <paramref name="Epoch"/> at some moment after <paramref name="AskedAt"/>.</summary>
internal sealed record LeaseRenewed(GroupId Group, Epoch Epoch, TimeSpan AskedAt) : INoSerializationVerificationNeeded;

/// <summary>Local → node: pass <paramref name="Message"/> to the present client of the group.</summary>
internal sealed record ForClient(GroupId Group, object Message) : INoSerializationVerificationNeeded;

/// <summary>Local → node: pass <paramref name="Message"/> to the present replica of the group.</summary>
internal sealed record ForReplica(GroupId Group, object Message) : INoSerializationVerificationNeeded;

/// <summary>Replica → its supervisor: this run ends with a change of mode. Keep these messages and all later ones for the next run.</summary>
internal sealed record ForNextRun(GroupId Group, IReadOnlyList<object> Messages) : INoSerializationVerificationNeeded;

/// <summary>Local → node: start another group. Nothing happens if the node has it already.</summary>
internal sealed record StartGroup(GroupSettings Settings) : INoSerializationVerificationNeeded;

/// <summary>Local → node: pass the requests of other nodes for <paramref name="Name"/>, which is not a group, to <paramref name="Server"/>.</summary>
internal sealed record ServeRequests(GroupId Name, IActorRef Server) : INoSerializationVerificationNeeded;

/// <summary>
/// Asks a node's replicas to leave their views and hand over the groups that they lead. The node answers with <see cref="ReadyToStop"/>
/// when they have done so, or when that has taken too long.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed class PrepareToStop : INoSerializationVerificationNeeded
{
    /// <summary>The one instance.</summary>
    public static readonly PrepareToStop Instance = new();
}

/// <summary>The node's groups can continue without it, or it has waited long enough. Each replica tells its node the same.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed class ReadyToStop : INoSerializationVerificationNeeded
{
    /// <summary>The one instance.</summary>
    public static readonly ReadyToStop Instance = new();
}

/// <summary>
/// Local → node → replica: store the applied state, and apply nothing more. The node answers with <see cref="ReadyToStop"/> when its
/// durable replicas have ended.
/// </summary>
internal sealed class StoreAndStop : INoSerializationVerificationNeeded
{
    public static readonly StoreAndStop Instance = new();
}
