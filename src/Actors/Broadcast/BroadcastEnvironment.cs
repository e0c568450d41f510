using System.Collections.Concurrent;
using System.ComponentModel;
using Actors.Membership;
using Actors.Timing;

namespace Actors.Broadcast;

/// <summary>The surroundings of a participant. Production and simulation supply different ones.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
internal sealed record BroadcastEnvironment
{
    private readonly ConcurrentDictionary<GroupId, DeliveryCounter> _counters = [];

    /// <summary>This node.</summary>
    public required NodeId Node { get; init; }

    /// <summary>The refs of the other nodes.</summary>
    public required IPeers Peers { get; init; }

    /// <summary>This node's clocks.</summary>
    public required IClock Clock { get; init; }

    /// <summary>The seed for random choices, such as the member that gets the next digest.</summary>
    public required int Seed { get; init; }

    /// <summary>
    /// The number of this start of the node, see <see cref="Storage.NodeStart"/>. 0 where none is stored: then only the wall clock and the other members tell
    /// incarnations apart.
    /// </summary>
    internal long Start { get; init; }

    /// <summary>Creates the connection to the replicated log of a group that a log orders. Null when this node has no log.</summary>
    internal Func<BroadcastSettings, IOrderer>? Orderer { get; init; }

    /// <summary>The register with the members of each group that can change them. Null when this node has none.</summary>
    internal IRegister? Views { get; init; }

    /// <summary>The present nodes of the cluster, for <see cref="BroadcastSettings.IsOpen"/>. It must be cheap and thread-safe.</summary>
    internal Func<IReadOnlyList<NodeId>>? ClusterNodes { get; init; }

    /// <summary>Each group's part of the node's memory. See <see cref="Storage.MemoryBudget.DeliveriesOf"/>.</summary>
    internal long GroupBytes { get; init; } = long.MaxValue;

    /// <summary>Participants write here why they cannot deliver, so that a health check need not wait for them. Null: they can.</summary>
    internal ConcurrentDictionary<GroupId, string?> Troubles { get; } = [];

    /// <summary>How a caller continues after an answer. In a simulation it continues at once, on the only thread.</summary>
    internal TaskCreationOptions Continuations { get; init; } = TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>Cancelled when the actors have stopped. It ends all calls.</summary>
    internal CancellationToken Ended { get; init; }

    /// <summary>The bound on each buffer between a member and its application: own messages, kept deliveries, and unread ones.</summary>
    internal long BufferBytesOf(BroadcastSettings group) => Math.Min(group.MaxBufferedBytes, GroupBytes);

    internal DeliveryCounter CounterOf(GroupId group) => _counters.GetOrAdd(group, _ => new DeliveryCounter());
}
