using System.Collections.Immutable;
using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Actors.Storage;

namespace Actors.Hosting;

/// <summary>The checked settings of one node.</summary>
/// <param name="Nodes">All nodes, in the order of their names.</param>
internal sealed record NodeSettings(
    string Cluster,
    NodeId Node,
    string DataDirectory,
    IReadOnlyDictionary<NodeId, NodeAddress> Nodes,
    IReadOnlyList<GroupSettings> Groups,
    IReadOnlyList<BroadcastSettings> BroadcastGroups,
    ClientSettings Client,
    NodeAddress? Http,
    NodeIdentity? Tls,
    bool Insecure)
{
    public NodeAddress Address => Nodes[Node];

    public IReadOnlyList<KeyspaceSettings> Keyspaces { get; init; } = [];

    public TimeSpan ReplaceAfter { get; init; }

    public DirectConnectionSettings Direct { get; init; } = new();

    public MemoryBudget Memory { get; init; } = MemoryBudget.Default;

    /// <summary>How long messages to a node are held back; null for not at all.</summary>
    public Func<NodeId, TimeSpan>? DelayTo { get; init; }

    /// <summary>As of <see cref="ReplicationOptions.Notes"/>; null for none.</summary>
    public string? Note { get; init; }

    /// <summary>As of <see cref="ReplicationOptions.Warning"/>.</summary>
    public string? Warning => Note ?? AddressWarning ?? DirectoryWarning;

    private string? AddressWarning => Nodes.FirstOrDefault(n => n.Value.Host.Contains('%', StringComparison.Ordinal)) is { Key.IsNone: false } zoned
        ? $"actors.nodes.{zoned.Key} = {zoned.Value}: the number after % is a network interface of this machine; nodes on other machines need an address without it"
        : null;

    private string? DirectoryWarning => Groups.FirstOrDefault(g => g.Id == GroupSettings.Directory)?.InitialMembers switch
    {
        null => null,
        [var single] => $"the directory has 1 member ({single}): while that node is down, no chain can be repaired",
        { Count: var count } even when count % 2 == 0 => $"the directory has {count} members ({string.Join(", ", even)}): with one member less, it would survive as many failures",
        _ => null,
    };

    /// <summary>As of <see cref="ReplicationOptions.HasOwnTls"/>.</summary>
    public bool HasOwnTls { get; init; }

    /// <summary>The names of groups by their keys for injection.</summary>
    public IReadOnlyDictionary<Type, string> GroupKeys { get; init; } = ImmutableDictionary<Type, string>.Empty;

    /// <summary>The nodes that get their addresses from the Akka cluster.</summary>
    public IReadOnlyList<NodeId> NodesFromCluster => [.. Nodes.Where(n => n.Value == NodeAddress.FromCluster).Select(n => n.Key)];

    /// <summary>True when this node may listen on addresses that other machines can reach.</summary>
    public bool MayBeReached => Insecure || HasOwnTls || Tls is not null;
}
