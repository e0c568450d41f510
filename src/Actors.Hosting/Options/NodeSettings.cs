using System.Collections.Immutable;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Configuration;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Actors.Storage;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Hosting;

/// <summary>The checked settings of one node.</summary>
/// <param name="Nodes">The nodes of <c>actors.nodes</c>, in the order of their names.</param>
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
    /// <summary>This node's address; <see cref="NodeAddress.FromCluster"/> when it is any that Akka.Remote has.</summary>
    public NodeAddress Address { get; init; }

    /// <summary>The name of the setting with <see cref="Address"/>.</summary>
    public string AddressSetting => Nodes.ContainsKey(Node) ? $"actors.nodes.{Node}" : "actors.address";

    public IReadOnlyList<NodeAddress> Seeds { get; init; } = [];

    /// <summary>All but the parts that need the running process.</summary>
    public ClusterSettings Joining { get; init; } = null!;

    /// <summary>The default of the setting <c>members</c>.</summary>
    public IReadOnlyList<NodeId> DefaultMembers { get; init; } = [];

    public IReadOnlyList<KeyspaceSettings> Keyspaces { get; init; } = [];

    /// <summary>Reads and checks the block of a keyspace that is created while the node runs.</summary>
    public Func<string, HoconValue, IReadOnlyDictionary<string, Func<IStateMachine>>, KeyspaceSettings> LaterKeyspace { get; init; } =
        null!;

    /// <summary>See <see cref="IDefinitionReader.Maps"/>.</summary>
    public GroupSettings Maps { get; init; } = null!;

    /// <summary>True for a <see cref="WholeNode"/>.</summary>
    public bool IsWholeNode { get; init; }

    public TimeSpan ReplaceAfter { get; init; }

    public TimeSpan CallTimeout { get; init; }

    public BackupPlan Backups { get; init; } = new();

    /// <summary>The targets that the node closes at its end. They hold nothing before their first use.</summary>
    public ImmutableList<IDisposable> BackupConnections { get; init; } = [];

    /// <summary>As of <see cref="ReplicationOptions.Zones"/>.</summary>
    public IReadOnlyDictionary<string, string> Zones { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>As of <see cref="ReplicationOptions.Roles"/>.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>The folder from which <see cref="Tls"/> was loaded. Empty without TLS.</summary>
    public string TlsFolder { get; init; } = "";

    /// <summary>True in the node program, which serves HTTP at <see cref="Http"/>.</summary>
    public bool ServesHttp { get; init; }

    /// <summary>Where others reach <see cref="Http"/>, or empty. A server on all addresses has the host of the node.</summary>
    public string HttpUrl => Http switch
    {
        { IsWildcard: true } http => $"{HttpScheme}://{http with { Host = Address.Host }}",
        { } http => $"{HttpScheme}://{http}",
        null => "",
    };

    private string HttpScheme => Tls is null ? "http" : "https";

    /// <summary>The broadcast groups to which only the nodes themselves may send.</summary>
    public IReadOnlyList<string> OwnBroadcastGroups { get; init; } = [];

    /// <summary>The edges of this cluster mark their requests with it. Null without a delivery network.</summary>
    public string? LoopMark { get; init; }

    public HttpAccess HttpAccess { get; init; } = HttpAccess.Default;

    /// <summary>As of <see cref="ReplicationOptions.Otlp"/>.</summary>
    public Uri? Otlp { get; init; }

    public double TraceShare { get; init; }

    /// <summary>The application's state machines, by the names that settings use.</summary>
    public IReadOnlyDictionary<string, Func<IStateMachine>> StateMachines { get; init; } =
        ImmutableDictionary<string, Func<IStateMachine>>.Empty;

    /// <summary>Null in production.</summary>
    public FaultSwitch? Faults { get; init; }

    public DirectConnectionSettings Direct { get; init; } = new();

    public MemoryBudget Memory { get; init; } = MemoryBudget.Default;

    /// <inheritdoc cref="ReplicationOptions.DiskReserve"/>
    public long DiskReserve { get; init; }

    /// <summary>How long messages to a node are held back; null for not at all.</summary>
    public Func<NodeId, TimeSpan>? DelayTo { get; init; }

    /// <summary>As of <see cref="ReplicationOptions.Warning"/>.</summary>
    public string? Warning => AddressWarning ?? DirectoryWarning;

    private string? AddressWarning => Nodes.FirstOrDefault(n => n.Value.Host.Contains('%', StringComparison.Ordinal)) is { Key.IsNone: false } zoned
        ? $"actors.nodes.{zoned.Key} = {zoned.Value}: the number after % is a network interface of this machine; nodes on other machines need an address without it"
        : null;

    private string? DirectoryWarning => Groups.FirstOrDefault(g => g.Id == GroupSettings.Directory)?.InitialMembers switch
    {
        _ when Joining.IsOpen => null,      // the directory grows with the cluster
        null => null,
        [var single] => $"the directory has 1 member ({single}): while that node is down, no chain can be repaired",
        { Count: var count } even when count % 2 == 0 => $"the directory has {count} members ({string.Join(", ", even)}): with one member less, it would survive as many failures",
        _ => null,
    };

    /// <summary>As of <see cref="ReplicationOptions.HasOwnTls"/>.</summary>
    public bool HasOwnTls { get; init; }

    /// <summary>The names of groups by their keys for injection.</summary>
    public IReadOnlyDictionary<Type, KeyedGroup> GroupKeys { get; init; } = ImmutableDictionary<Type, KeyedGroup>.Empty;

    /// <summary>The nodes that get their addresses from the Akka cluster.</summary>
    public IReadOnlyList<NodeId> NodesFromCluster => [.. Nodes.Where(n => n.Value == NodeAddress.FromCluster).Select(n => n.Key)];

    /// <summary>True when this node may listen on addresses that other machines can reach.</summary>
    public bool MayBeReached => Insecure || HasOwnTls || Tls is not null;

    /// <summary>The checked settings of a group. At first it has all <paramref name="nodes"/> as members.</summary>
    /// <exception cref="ArgumentException">As of <see cref="GroupSettings.Validated"/>.</exception>
    public static GroupSettings GroupOf(
        GroupId id, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with, IReadOnlyList<NodeId> nodes, bool hasDefaultCopies)
    {
        var first = new GroupSettings { Id = id, InitialMembers = nodes, MinInView = Math.Min(2, nodes.Count), StateMachine = make };
        var group = with(first);
        if (hasDefaultCopies && group.Placing is Placing.Members && ReferenceEquals(group.InitialMembers, nodes))
            group = group with { Placing = Placing.Copies };
        if (hasDefaultCopies && nodes.Count == 1 && group.Authority is ViewAuthority.Directory)
            group = group with { HasMinInViewOfOneNode = with(first with { MinInView = 0 }).MinInView == 0 };     // no setting names it
        if (group.Copies == 1 && group.MinInView == first.MinInView)
            group = group with { MinInView = 1 };
        if (group.Placing is not Placing.Members)
            group = group with { InitialMembers = [.. group.InitialMembers.Take(ViewRecord.MaxMembers)] };
        return group.Validated();
    }

    /// <summary>Returns the group if all its members are among <paramref name="nodes"/>.</summary>
    /// <remarks>The groups of the journal and the leases are not checked. They may still name a founder that has left.</remarks>
    /// <exception cref="ConfigurationException">A member is no node.</exception>
    public static GroupSettings WithKnownMembers(GroupSettings group, IReadOnlyList<NodeId> nodes, bool isOpen = false)
    {
        if (group.InitialMembers.Except(nodes).ToList() is not [var unknown, ..])
            return group;
        var hint = Nearest.Hint(unknown.Value, [.. nodes.Select(node => node.Value)]);
        var known = isOpen ? "a node of the cluster" : "one of actors.nodes";
        throw new ConfigurationException($"actors.groups.{group.Id}.members = '{unknown}' is not {known}; {hint}");
    }

    /// <summary>As <see cref="GroupOf"/>, for a group that is added while the node runs.</summary>
    public GroupSettings LaterGroup(GroupId id, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with)
    {
        var group = GroupOf(id, make, with, DefaultMembers, Joining.NamesInitialNodes);
        return group.Authority is ViewAuthority.Self || Groups.Any(other => other.Id == GroupSettings.Directory)
            ? group
            : throw new ConfigurationException(
                $"group '{id}': a chain, or a group with authority = directory, needs the directory; it runs only if the configuration "
                + "also has such a group, or sets actors.directory.members (DirectoryMembers in code)");
    }
}
