using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>What a <see cref="ClusterNode"/> is built from. A simulation supplies other parts than a process.</summary>
internal sealed record NodeParts
{
    /// <summary>This node; none for a client outside the cluster.</summary>
    public NodeId Node { get; init; }

    /// <summary>All nodes that can hold replicas.</summary>
    public required IReadOnlyList<NodeId> Nodes { get; init; }

    public required IPeers Peers { get; init; }

    /// <summary>Null where the nodes are fixed and there is no root, as in a simulation of one protocol. It needs a disk.</summary>
    public ClusterSettings? Cluster { get; init; }

    /// <summary>Null for a node without replicas.</summary>
    public NodeDisk? Disk { get; init; }

    /// <summary>The memory of a node without a disk.</summary>
    public MemoryBudget ClientMemory { get; init; } = MemoryBudget.Default;

    public required IClock Clock { get; init; }

    /// <summary>Measures the pauses and time-outs of tasks.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>See <see cref="Replication.Client.GroupHandle.Continuations"/>.</summary>
    public TaskCreationOptions Continuations { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <inheritdoc cref="Replication.Client.GroupHandle.Ended"/>
    public CancellationToken Ended { get; init; }

    /// <summary>Gives the seeds of the node's actors.</summary>
    public required Random Random { get; init; }

    /// <summary>Starts a top-level actor under a name.</summary>
    public required Func<Props, string, IActorRef> ActorOf { get; init; }

    public required ILoggingAdapter Log { get; init; }

    public ClientSettings Client { get; init; } = new();

    public BackupPlan Backups { get; init; } = new();

    /// <summary>Why this node's program would misread data that has these contracts; usually null.</summary>
    public Func<IReadOnlyList<KeptContract>, string?> WhyMisread { get; init; } = _ => null;

    /// <summary>How long a node must be down before other nodes take over its copies.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Changes the environment of the replicas, for example to give it labels.</summary>
    public Func<ReplicationEnvironment, ReplicationEnvironment> Environment { get; init; } = same => same;

    /// <summary>Stands between the node's tasks and its actors. A simulation delays messages there.</summary>
    public Func<Action<object>, Action<object>> Between { get; init; } = send => send;

    /// <summary>Changes the node's belief that it leads a group. That belief may be wrong, and a simulation makes it wrong often.</summary>
    public Func<bool, bool> Leads { get; init; } = leads => leads;
}

/// <summary>The store of a node, with what identifies it.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Store">The store.</param>
/// <param name="Incarnation">The incarnation of the data folder.</param>
/// <param name="Start">See <see cref="NodeStart"/>.</param>
internal sealed record NodeDisk(string Cluster, IStore Store, Incarnation Incarnation, long Start)
{
    /// <summary>See <see cref="ReplicationEnvironment.Memory"/>.</summary>
    public MemoryBudget? Memory { get; init; }

    /// <summary>Null for a store without files.</summary>
    public DamageRecord? Damage { get; init; }

    /// <summary>See <see cref="ReplicationEnvironment.Volume"/>.</summary>
    public Volume? Volume { get; init; }
}
