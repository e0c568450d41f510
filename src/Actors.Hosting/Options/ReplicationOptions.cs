using System.Collections.Immutable;
using Actors.Broadcast;
using Actors.GroupDirectory;
using Actors.Hosting.Configuration;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Order;
using Actors.Sharding;
using Actors.Storage;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>The settings of one node: its groups, and the other nodes. They come from code or from the HOCON block <c>actors</c>, and the same rules apply to both.</summary>
public sealed partial class ReplicationOptions
{
    /// <summary>Takes the place of an address in <see cref="Nodes"/>. The node then has the address of its member in the Akka cluster, which may change at each start.</summary>
    public const string FromCluster = "cluster";

    private readonly List<(string Name, Func<BroadcastSettings, BroadcastSettings> With)> _broadcastGroups = [];
    private readonly List<(string Name, Func<IStateMachine> Make, Func<GroupSettings, GroupSettings> With)> _groups = [];
    private readonly List<(string Name, Func<IStateMachine> Make, Func<KeyspaceSettings, KeyspaceSettings> With)> _keyspaces = [];

    /// <summary>The cluster's name. Nodes of different clusters refuse each other. 1 to 64 characters from a-z, 0-9 and '-', beginning with a letter or digit.</summary>
    public string Cluster { get; set; } = "";

    /// <summary>This node's name. Without <see cref="Seeds"/> or <see cref="InitialNodes"/>, it is one of <see cref="Nodes"/>.</summary>
    public string Node { get; set; } = "";

    /// <summary>The folder of this node's log and state. It is created if it does not exist. Only one process may use it at a time.</summary>
    public string DataDirectory { get; set; } = "";

    /// <summary>All nodes, including this one: name → <c>host:port</c> of the node's Akka.Remote, or <see cref="FromCluster"/>.</summary>
    /// <remarks>An address beyond loopback needs the application's own TLS for Akka.Remote, <see cref="TlsFolder"/> or <see cref="Insecure"/>.</remarks>
    public IDictionary<string, string> Nodes { get; } = new SortedDictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The folder with this node's certificate and key, the certificates that it trusts, and the HTTP token: see <see cref="NodeIdentity"/>. Empty, the
    /// default: connections are neither encrypted nor authenticated. Either all nodes have such a folder, or none.
    /// </summary>
    public string TlsFolder { get; set; } = "";

    /// <summary>
    /// True allows Akka.Remote and HTTP to listen on addresses that other machines can reach, without encryption or authentication. Anybody who can reach a
    /// port can then read and write everything. Use it only in a network that nobody else can reach. Default false.
    /// </summary>
    public bool Insecure { get; set; }

    /// <summary>The members of the directory, which holds the views of chains and other directed groups. An odd number, preferably three or five. Empty (default): the first five of <see cref="Nodes"/>, or fewer, so that the number is odd.</summary>
    public IReadOnlyList<string> DirectoryMembers { get; set; } = [];

    /// <summary>The places of the nodes: node → <c>REGION</c> or <c>REGION/ZONE</c>. Shards have their copies in different zones, because the nodes of one zone may fail together.</summary>
    public IDictionary<string, string> Zones { get; } = new SortedDictionary<string, string>(StringComparer.Ordinal);

    /// <summary>How long a node must be down before other nodes take over its copies. Default 5 min; above 0.</summary>
    public TimeSpan ReplaceAfter { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>The process ends when a state machine that runs once spends this long on one item. Default 30 s; at least 1 s.</summary>
    public TimeSpan CallTimeout { get; set; } = RunningCalls.DefaultTimeout;

    /// <summary>For trials on one machine: how long a message to a node in another region takes. Zero by default.</summary>
    public TimeSpan RegionDelay { get; set; }

    /// <summary>
    /// The bytes of memory for RocksDB and for the histories, log caches and transfers of all groups of this node; at least 32 MiB.
    /// By default a quarter of the memory that .NET allows the process, and at most 1 GiB where no container limits it.
    /// </summary>
    public long Memory { get; set; } = MemoryBudget.Default.Bytes;

    /// <summary>
    /// With fewer free bytes, the volume of the data folder counts as full; at least 32 MiB. With 0, the default, the reserve follows the
    /// size of the volume, up to 1 GiB.
    /// </summary>
    public long DiskReserve { get; set; }

    /// <summary>The settings of this node's clients.</summary>
    public ClientSettings Client { get; set; } = new();

    /// <summary>The port for the connections that carry the messages between nodes, or that there are none.</summary>
    public DirectConnectionSettings Direct { get; set; } = new();

    /// <summary>Where the node serves the dashboard and the HTTP API. Null for none.</summary>
    public NodeAddress? Http { get; set; }

    /// <summary>The URL to which the node program sends traces by OTLP over HTTP, such as <c>http://127.0.0.1:4318</c>. Null for none. An embedding application adds the source <c>Actors</c> to its own tracing.</summary>
    public Uri? Otlp { get; set; }

    /// <summary>The share of requests without a trace for which the node program starts one. From 0 to 1. Default 0.01.</summary>
    public double TraceShare { get; set; } = 0.01;

    /// <summary>State machines by the name that the setting <c>state-machine</c> of a created group or keyspace uses.</summary>
    public IDictionary<string, Func<IStateMachine>> StateMachines { get; private set; } = new Dictionary<string, Func<IStateMachine>>();

    /// <summary>The block <c>actors.tags</c>; null without HOCON.</summary>
    internal SettingsBlock? TagsBlock { get; set; }

    /// <summary>Adds a replicated group.</summary>
    /// <param name="name">The name of the group, the same on every node.</param>
    /// <param name="stateMachine">Creates the state machine of a replica. Called each time that the replica starts.</param>
    /// <param name="with">
    /// Changes the settings. At first they have all <see cref="Nodes"/> as members, <see cref="GroupSettings.MinInView"/> 2 (1 for a single node), and the defaults of <see cref="GroupSettings"/>.
    /// </param>
    public void AddGroup(string name, Func<IStateMachine> stateMachine, Func<GroupSettings, GroupSettings>? with = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(stateMachine);
        _groups.Add((name, stateMachine, with ?? (settings => settings)));
    }

    /// <summary>Adds a keyspace: data that is spread over many groups.</summary>
    /// <param name="name">The name of the keyspace, the same on every node.</param>
    /// <param name="stateMachine">Creates the state machine of a replica. It sees only the data of one shard key at a time.</param>
    /// <param name="with">Changes the settings. At first they have the defaults of <see cref="KeyspaceSettings"/>.</param>
    public void AddKeyspace(string name, Func<IStateMachine> stateMachine, Func<KeyspaceSettings, KeyspaceSettings>? with = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(stateMachine);
        _keyspaces.Add((name, stateMachine, with ?? (settings => settings)));
    }

    /// <summary>Adds a broadcast group.</summary>
    /// <param name="name">The name of the group, the same on every node.</param>
    /// <param name="with">Changes the settings. At first they have all <see cref="Nodes"/> as members, and the defaults of <see cref="BroadcastSettings"/>.</param>
    public void AddBroadcast(string name, Func<BroadcastSettings, BroadcastSettings>? with = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        _broadcastGroups.Add((name, with ?? (settings => settings)));
    }

    /// <summary>Reads the block <c>actors</c> of <paramref name="config"/>.</summary>
    /// <param name="config">The configuration, for example from <see cref="ConfigFile.Load"/>.</param>
    /// <param name="stateMachines">State machines by the name that a group's <c>state-machine</c> setting uses, in addition to <c>key-value</c>.</param>
    /// <exception cref="ConfigurationException">A setting is missing, unknown, in the wrong form or out of range. The message is one line that begins with the setting's path.</exception>
    public static ReplicationOptions Read(Config config, IReadOnlyDictionary<string, Func<IStateMachine>>? stateMachines = null)
    {
        var options = ReadUnchecked(config, stateMachines);
        _ = options.Warning;        // checks them
        return options;
    }

    /// <summary>As <see cref="Read"/>, for a caller that checks the options later with <see cref="Validated"/>.</summary>
    internal static ReplicationOptions ReadUnchecked(Config config, IReadOnlyDictionary<string, Func<IStateMachine>>? stateMachines)
    {
        ArgumentNullException.ThrowIfNull(config);
        stateMachines ??= ImmutableDictionary<string, Func<IStateMachine>>.Empty;
        var options = ActorsBlock.Read(config, stateMachines);
        (options.HasOwnTls, options.StateMachines, options.NeedsGroup) = (Listening.HasTls(config), stateMachines.ToDictionary(), true);
        return options;
    }

    /// <summary>Adds a group that a feature needs from the start. The settings of a group with that name in the HOCON win.</summary>
    internal void AddGroupDefaults(string name, Func<IStateMachine> stateMachine, Func<GroupSettings, GroupSettings> defaults)
    {
        var own = _groups.Find(group => group.Name == name).With ?? (same => same);
        _groups.RemoveAll(group => group.Name == name);
        AddGroup(name, stateMachine, settings => own(defaults(settings)));
    }

    /// <summary>As <see cref="AddGroupDefaults"/>, for a broadcast group.</summary>
    internal void AddBroadcastDefaults(string name, Func<BroadcastSettings, BroadcastSettings> defaults)
    {
        var own = _broadcastGroups.Find(group => group.Name == name).With ?? (same => same);
        _broadcastGroups.RemoveAll(group => group.Name == name);
        AddBroadcast(name, settings => own(defaults(settings)));
    }

    /// <summary>Loads the identity in <see cref="TlsFolder"/>. Null when that is empty.</summary>
    /// <exception cref="ConfigurationException">As of <see cref="NodeIdentity.Load"/>.</exception>
    public NodeIdentity? LoadIdentity() =>
        TlsFolder.Length > 0 ? NodeIdentity.Load(TlsFolder, IsClientNode ? NodeIdentity.Client : Node) : null;

    /// <summary>
    /// One line about a setting that is allowed but probably a mistake: a directory with one or an even number of members, or an address
    /// that is valid only on this machine. Otherwise null.
    /// </summary>
    /// <exception cref="ConfigurationException">A setting is refused. The message is one line that names it.</exception>
    public string? Warning
    {
        get
        {
            if (!IsClientNode)
                return Validated().Warning;
            ValidatedClient();
            return null;
        }
    }

    /// <summary>The region, zone and tags of this node, as roles in the Akka cluster.</summary>
    internal IReadOnlyList<string> Roles { get; set; } = [];

    /// <summary>True when a fixed list of nodes without any group is a mistake, because nothing will add one.</summary>
    internal bool NeedsGroup { get; set; }

    /// <summary>True for a development node.</summary>
    internal bool IsAlone { get; set; }

    /// <summary>True when the application has switched on TLS for Akka.Remote itself.</summary>
    internal bool HasOwnTls { get; set; }

    /// <summary>The names of groups by their keys for injection.</summary>
    private Dictionary<Type, KeyedGroup> GroupKeys { get; } = [];

    internal HttpAccess HttpAccess { get; set; } = HttpAccess.Default;

    /// <summary>The nodes that are edges of a delivery network.</summary>
    internal IReadOnlyList<string> Edges { get; init; } = [];

    /// <summary>Checks every value and combination.</summary>
    /// <exception cref="ConfigurationException">A value is not valid. The message is one line that names the setting as in HOCON.</exception>
    internal NodeSettings Validated()
    {
        try
        {
            return WithBackups(Settings()) with
            {
                Memory = new MemoryBudget(Memory),
                DiskReserve = DiskReserve,
                HasOwnTls = HasOwnTls,
                Direct = Direct.Validated(),
                GroupKeys = GroupKeys.ToImmutableDictionary(),
                Zones = Zones.ToImmutableDictionary(),
                Roles = Roles,
                TlsFolder = TlsFolder,
                HttpAccess = HttpAccess,
                Otlp = Otlp,
                TraceShare = TraceShare,
                StateMachines = StateMachines.ToImmutableDictionary(),
                Maps = Registers(ShardMaps.Group),
                LaterKeyspace = (name, block, machines) =>
                {
                    var (make, with) = KeyspaceBlock.Read(this, name, block, machines);
                    return Keyspace(name, make, with);
                },
            };
        }
        catch (ArgumentException e)
        {
            throw new ConfigurationException($"actors: {e.Message}", e);
        }
    }

    private void RequireMemory()
    {
        if (Memory < MemoryBudget.Least)
            throw new ConfigurationException($"actors.memory = {Memory} bytes is too little: it must be at least 32 MiB");
        if (MemoryBudget.Available is var most && Memory > Math.Max(MemoryBudget.Least, most))
            throw new ConfigurationException($"actors.memory = {Memory >> 20} MiB is more than this process may use: {most >> 20} MiB");
    }

    private void RequireClusterName()
    {
        if (Cluster.Length is 0 or > 64 || !char.IsAsciiLetterOrDigit(Cluster[0]) || !Cluster.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-'))
            throw new ConfigurationException($"actors.cluster = '{Cluster}' is not a cluster name: 1 to 64 of a-z, 0-9 and '-', beginning with a letter or digit");
    }

    private NodeSettings Settings()
    {
        RequireClusterName();
        if (IsClientNode)
            throw new ConfigurationException("actors.node is missing: the name of this node, such as n1");
        if (Nodes.Count == 0 && !IsOpen)
        {
            throw new ConfigurationException(
                "actors.nodes is missing, and so is actors.initial-nodes: name the first nodes in initial-nodes, such as [n1, n2, n3], "
                + "and their addresses in seeds");
        }

        var tls = LoadIdentity();
        var nodes = new SortedDictionary<NodeId, NodeAddress>();
        foreach (var (name, text) in Nodes)
            nodes.Add(new NodeId(name), AddressOf($"actors.nodes.{name}", text));
        if (nodes.Where(n => n.Value != NodeAddress.FromCluster).GroupBy(n => n.Value).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new ConfigurationException($"actors.nodes: {string.Join(" and ", twice.Select(n => n.Key))} have the same address {twice.Key}");
        RequireKnown("actors.node", Node);
        var own = OwnAddress(nodes);
        RequireValues(nodes, own, tls);
        if (NeedsGroup && !IsOpen && _groups.Count + _broadcastGroups.Count + _keyspaces.Count == 0)
            throw new ConfigurationException("actors.groups is missing: it names at least one group, such as default { }");
        var groups = Groups(DefaultMembers);
        var keyspaces = Keyspaces(groups);
        var broadcastGroups = _broadcastGroups.ConvertAll(g => BroadcastGroup(g.Name, g.With));
        if (broadcastGroups.Exists(g => g.MayJoin is not null))
            groups.Add(Registers(ReplicatedRegister.Views));
        if (keyspaces.Count > 0)
            groups.Add(Registers(ShardMaps.Group));
        var logs = broadcastGroups.Where(g => g.Spec.OrderedBy is Orderer.Log).Select(LogOf);
        var settings = new NodeSettings(
            Cluster, new NodeId(Node), DataDirectory, nodes, [.. groups, .. logs], broadcastGroups, Client.Validated(), Http, tls, Insecure)
        {
            Keyspaces = keyspaces,
            ReplaceAfter = ReplaceAfter,
            CallTimeout = CallTimeout,
            DelayTo = RegionDelay > TimeSpan.Zero ? DelayTo : null,
        };
        return WithCluster(settings with { Address = own });
    }

    /// <summary>Checks the settings that do not depend on each other.</summary>
    private void RequireValues(SortedDictionary<NodeId, NodeAddress> nodes, NodeAddress own, NodeIdentity? tls)
    {
        var mistakes = new Mistakes();
        if (string.IsNullOrWhiteSpace(DataDirectory))
            mistakes.Add("actors.data-directory is missing: the folder of this node's log and state, such as data/n1");
        var isSecured = tls is not null && (tls.Token.Length > 0 || File.Exists(HttpAccess.TokensIn(TlsFolder)));
        if (Http is { } http)
            mistakes.Check(() => Listening.RequireAllowed("actors.http", http.ToString(), http.Host, Insecure || isSecured));
        if (Nodes.ContainsKey(Node) && own != NodeAddress.FromCluster)
            mistakes.Check(() => tls?.RequireHost($"actors.nodes.{Node}", own.Host));
        if (nodes.FirstOrDefault(n => n.Value == Http) is { Key.IsNone: false } taken)
            mistakes.Add($"actors.http = {Http} is the address of {taken.Key} in actors.nodes: HTTP needs a port of its own");
        if (_groups.FirstOrDefault(g => g.Name.StartsWith(ReservedGroups.Prefix, StringComparison.Ordinal)) is { Name: { } reserved })
            mistakes.Add($"actors.groups: '{reserved}' is reserved: choose a name that does not begin with '{ReservedGroups.Prefix}'");
        if (_broadcastGroups.GroupBy(g => g.Name).FirstOrDefault(same => same.Count() > 1) is { } broadcast)
            mistakes.Add($"actors.broadcast: {broadcast.Key} appears twice");
        if (_groups.GroupBy(g => g.Name).FirstOrDefault(same => same.Count() > 1) is { } group)
            mistakes.Add($"actors.groups: {group.Key} appears twice");
        foreach (var node in Zones.Keys)
            mistakes.Check(() => RequireKnown("actors.regions: node", node));
        if (RegionDelay < TimeSpan.Zero)
            mistakes.Add("actors.region-delay must be 0 or more");
        if (RegionDelay > TimeSpan.Zero && Zones.Count == 0)
            mistakes.Add("actors.region-delay is the delay between regions: name them in actors.regions");
        if (ReplaceAfter <= TimeSpan.Zero)
            mistakes.Add("actors.balance.replace-after must be above 0");
        if (DiskReserve is not 0 and < Volume.LeastReserve)
            mistakes.Add($"actors.disk-reserve = {DiskReserve} bytes is too little: it must be at least 32 MiB");
        if (CallTimeout < WatchdogTick.Interval)
            mistakes.Add("actors.call-timeout must be at least 1 s");
        mistakes.Check(RequireMemory);
        mistakes.ThrowIfAny();
    }

    /// <summary>The added groups, and the directory's group if one of them needs it or its members are set.</summary>
    private List<GroupSettings> Groups(IReadOnlyList<NodeId> nodes)
    {
        var mistakes = new Mistakes();
        List<GroupSettings> groups = [];
        foreach (var (name, make, with) in _groups)
        {
            try
            {
                groups.Add(NodeSettings.GroupOf(new(name), make, group => WithKnownMembers(with(group)), nodes, InitialNodes.Count > 0));
            }
            catch (Exception e) when (e is ArgumentException or ConfigurationException)
            {
                mistakes.Add(e as ConfigurationException ?? new ConfigurationException($"actors: {e.Message}", e));
            }
        }

        mistakes.ThrowIfAny();
        if (DirectoryMembers.Count == 0 && !groups.Exists(g => g.Authority is ViewAuthority.Directory))
            return groups;
        List<NodeId> members = DirectoryMembers.Count > 0 ? [.. DirectoryMembers.Select(m => new NodeId(m))] : FewNodes();
        foreach (var member in members)
            RequireKnown("actors.directory.members", member.Value);
        if (members.Count > 5)
            throw new ConfigurationException($"actors.directory.members names {members.Count} nodes; a directory has at most 5");
        var fastest = groups.Where(g => g.Authority is ViewAuthority.Directory).MinBy(g => g.ElectionTimeout) ?? groups.MinBy(g => g.ElectionTimeout) ?? DirectoryMachine.Group(members);
        groups.Add((DirectoryMachine.Group(members) with
        {
            HasDefaultMembers = DirectoryMembers.Count == 0,
            HeartbeatInterval = fastest.HeartbeatInterval,
            ElectionTimeout = fastest.ElectionTimeout,
            KickAfter = fastest.KickAfter,
        }).Validated());
        return groups;
    }

    private GroupSettings Registers(GroupId group) => (ReplicatedRegister.GroupOn(group, FewNodes()) with { HasDefaultMembers = true }).Validated();

    /// <summary>The log of a group of all nodes is placed like a system group. The other nodes follow it from afar.</summary>
    private GroupSettings LogOf(BroadcastSettings group)
    {
        var members = group.AllNodes ? FewNodes() : group.Members;
        var log = ReplicatedOrderer.GroupFor(group.Id, members, group.HeartbeatInterval, group.ElectionTimeout);
        return (log with { HasDefaultMembers = group.AllNodes }).Validated();
    }

    /// <summary>The first five nodes, or fewer, so that the number is odd. They hold the data that all nodes must agree on.</summary>
    /// <remarks>Edges come last. Otherwise five new edges would find each other empty, and found these groups a second time.</remarks>
    private List<NodeId> FewNodes()
    {
        var most = Math.Min(5, DefaultMembers.Count);
        return [.. DefaultMembers.OrderBy(node => Edges.Contains(node.Value)).Take(most % 2 == 0 ? most - 1 : most)];
    }

    private TimeSpan DelayTo(NodeId node) => node.IsNone || RegionOf(node.Value) == RegionOf(Node) ? TimeSpan.Zero : RegionDelay;

    private string RegionOf(string node) => (Zones.TryGetValue(node, out var zone) ? zone : "").Split('/')[0];

    private List<KeyspaceSettings> Keyspaces(List<GroupSettings> groups)
    {
        if (_keyspaces.GroupBy(k => k.Name).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new ConfigurationException($"actors.keyspaces: {twice.Key} appears twice");
        var keyspaces = _keyspaces.ConvertAll(k => Keyspace(k.Name, k.Make, k.With));
        if (groups.Select(group => (group.Id, Keyspace: keyspaces.Find(keyspace => keyspace.Owns(group.Id)))).FirstOrDefault(group => group.Keyspace is not null) is { Keyspace: { } owner } taken)
            throw new ConfigurationException($"actors.groups.{taken.Id}: the name belongs to keyspace '{owner.Name}': choose another name");
        return keyspaces;
    }

    private KeyspaceSettings Keyspace(string name, Func<IStateMachine> make, Func<KeyspaceSettings, KeyspaceSettings> with)
    {
        var defaults = new KeyspaceSettings
        {
            Name = name,
            IsOpen = IsOpen,
            IsAlone = IsAlone,
            Nodes = [.. Nodes.Keys.Union(Zones.Keys).Union([Node]).Order(StringComparer.Ordinal).Select(n => new NodeId(n))],
            Zones = Zones.ToDictionary(zone => new NodeId(zone.Key), zone => zone.Value),
            StateMachine = make,
        };
        var settings = with(defaults);
        foreach (var node in settings.Nodes)
            RequireKnown($"actors.keyspaces.{name}: node", node.Value);
        return settings.Validated();
    }

    private BroadcastSettings BroadcastGroup(string name, Func<BroadcastSettings, BroadcastSettings> with)
    {
        var settings = with(new BroadcastSettings { Id = new GroupId(name), Members = DefaultMembers });
        if (settings.AllNodes && !settings.Members.SequenceEqual(DefaultMembers))
            throw new ConfigurationException($"broadcast group '{name}': all-nodes makes each node a member, so leave out members");
        foreach (var member in settings.Members)
            RequireKnown($"actors.broadcast.{name}.members", member.Value);
        // A node outside a Byzantine group has no keys for it, and the members check the settings.
        return settings.Spec.IsByzantine && !settings.Includes(new NodeId(Node)) ? settings : settings.Validated();
    }

    internal NodeAddress AddressOf(string setting, string text)
    {
        if (text == FromCluster)
            return NodeAddress.FromCluster;
        if (!NodeAddress.TryParse(text, out var address, out var error))
            throw new ConfigurationException($"{setting} = {text} {error}");
        Listening.RequireAllowed(setting, text, address.Host, Insecure || HasOwnTls || TlsFolder.Length > 0);
        if (address.IsWildcard)
            throw new ConfigurationException($"{setting} = {text} is not an address that other nodes can connect to: "
                + $"write the address of the machine, such as \"10.0.0.1:{address.Port}\"");
        return address;
    }

    private void RequireKnown(string setting, string node)
    {
        if (IsOpen || Nodes.ContainsKey(node))
            return;
        throw new ConfigurationException($"{setting} = '{node}' is not one of actors.nodes; {Nearest.Hint(node, Nodes.Keys)}");
    }
}
