using Actors.Membership;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>How a node finds its cluster, and what it says about itself.</summary>
internal sealed record ClusterSettings
{
    public IMemberNetwork Network { get; init; } = null!;

    /// <summary>The nodes that must all answer at the first start.</summary>
    public required IReadOnlyList<NodeId> InitialNodes { get; init; }

    /// <summary>False when <see cref="InitialNodes"/> is a default, which may differ between nodes.</summary>
    public bool NamesInitialNodes { get; init; } = true;

    /// <summary>The nodes of <c>actors.nodes</c>. The network knows their addresses.</summary>
    public IReadOnlyList<NodeId> Listed { get; init; } = [];

    /// <summary>A majority of these must answer at the first start too, so that two defaults of initial nodes always meet.</summary>
    public IReadOnlyList<NodeId> Witnesses { get; init; } = [];

    /// <summary>True when any node may join. False when only listed names may.</summary>
    public bool IsOpen { get; init; } = true;

    /// <summary>Looks up the addresses of the seeds. They are not complete when a name gave none.</summary>
    public Func<CancellationToken, Task<(IReadOnlyList<string> Addresses, bool IsComplete)>> Seeds { get; init; } =
        _ => Task.FromResult<(IReadOnlyList<string>, bool)>(([], true));

    /// <summary>The only cluster that this node may belong to. With it, the node never begins one.</summary>
    public UInt128? Id { get; init; }

    /// <summary>See <see cref="NodeCard.Zone"/>.</summary>
    public string Zone { get; init; } = "";

    public IReadOnlyList<string> Tags { get; init; } = [];

    public bool IsEdge { get; init; }

    /// <summary>See <see cref="NodeCard.EdgeAddresses"/>.</summary>
    public string EdgeAddresses { get; init; } = "";

    /// <summary>The release that this node names in its greetings. A simulation also runs releases that name none.</summary>
    public Version? Release { get; init; } = ReleaseVersions.Own;

    /// <summary>Called before the store gets the id. Older programs must not open it then.</summary>
    public Action RootBegins { get; init; } = () => { };

    /// <summary>Called with one line when the process finds that it must not be this node. Its replicas have stopped.</summary>
    public Action<string> Refused { get; init; } = _ => { };
}

/// <summary>The addresses behind the <see cref="IPeers"/> of a node. Thread-safe.</summary>
internal interface INodeNetwork
{
    /// <summary>This process's address, as others reach it.</summary>
    string Address { get; }

    /// <summary>Null while it is not known.</summary>
    string? AddressOf(NodeId node);

    /// <summary>Sends further messages for a node to this address. Null forgets the node.</summary>
    void Place(NodeId node, string? address);

    /// <summary>The <see cref="Replication.ReplicationNode"/> of any process at this address. The text may come from the network.</summary>
    IActorRef At(string address);

    /// <summary>Sends further messages for a node to its top-level actor of this name. Null is for a node without a door.</summary>
    void UseDoors(Func<NodeId, string?> doorOf);
}

/// <summary>The network of a node with a disk. Thread-safe.</summary>
internal interface IMemberNetwork : INodeNetwork
{
    /// <summary>True when the connection to this address has lately been closed or refused, and no process is back there.</summary>
    bool HasClosed(string address);

    /// <summary>Drops the messages for each node and address that fail the test. Call it again when an answer changes.</summary>
    void Restrict(Func<NodeId, string, bool> maySend);
}
