using System.Collections.Concurrent;
using System.Globalization;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Timing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Gives a <see cref="DiskNode"/> the sockets, store and clock of its plan.</summary>
internal sealed class HostedDiskNode : IHostedNode
{
    private readonly TaskCompletionSource<string> _refusal = new();
    private readonly ConcurrentQueue<GroupSettings> _featureGroups = [];
    private readonly NodePlan _plan;

    public HostedDiskNode(
        ExtendedActorSystem system, NodePlan plan, SystemEnd end, DirectConnections connections, ClientConnections clients)
    {
        _plan = plan;
        var feature = plan.Find<DiskNodeFeature>()!;
        var (store, incarnation) = feature.Resources.Claimed;
        Settings = feature.Settings;
        Files = store as RocksDbStore;
        IsNew = !store.Scan(Table.Meta, [], null).Any();
        Peers = new RemotePeers(system, Clock, connections, clients, Settings.Nodes, Settings.DelayTo)
        {
            Faults = Settings.Faults,
        };
        Peers.Move(Settings.Node, system.Provider.DefaultAddress);
        if (Settings.NodesFromCluster.Count > 0)
            system.ActorOf(ClusterAddresses.Props(Settings, Peers), "replication-addresses");
        Labels = LabelsOf(Settings);
        Peers.OnDetours(text => Labels["detours"] = text);

        Calls = new RunningCalls(Path.GetFullPath(Path.Combine(Settings.DataDirectory, RunningCalls.FileName)));
        system.RegisterOnTermination(Calls.Dispose);
        var parts = PartsOf(system, store, incarnation, end);
        Node = new DiskNode(parts, [.. Settings.Groups.Select(Adapt)]);
        Projections = Node.Root is { } root ? new ProjectionRoster(root.Local, root.Table, root.RetiredDeletions, Node.Replication) : null;
        Probes = Node.NewProbes();
    }

    /// <summary>What the status shows of this process.</summary>
    public ConcurrentDictionary<string, string> Labels { get; }

    /// <summary>Null for a store in memory.</summary>
    public RocksDbStore? Files { get; }

    public RunningCalls Calls { get; }

    public IClock Clock => _plan.Platform.Clock;

    /// <summary>The groups of <see cref="AddGroup"/>.</summary>
    public IEnumerable<GroupSettings> FeatureGroups => _featureGroups;

    public NodeSettings Settings { get; }

    /// <summary>True when this node starts for the first time, with an empty store.</summary>
    public bool IsNew { get; }

    /// <inheritdoc cref="RocksDbStore.SkippedTombstones"/>
    public long SkippedTombstones => Files?.SkippedTombstones ?? 0;

    public DiskNode Node { get; }

    ClusterNode IHostedNode.Node => Node;

    public NodeProbes Probes { get; }

    public ProjectionRoster? Projections { get; }

    /// <summary>Completes when the cluster refuses this process. Its replicas have stopped then.</summary>
    public Task<string> Refusal => _refusal.Task;

    /// <summary>What the health check remembers.</summary>
    public NewGroups NewGroups { get; } = new();

    public IReplication Replication => Node.Replication;

    public IReadOnlyDictionary<Type, KeyedGroup> GroupKeys => Settings.GroupKeys;

    public IBroadcast Broadcast => Node.Broadcast!;

    public RemotePeers Peers { get; }

    /// <summary>The base URL at which this node serves the HTTP API. While it is empty, the status shows <c>actors.http</c>.</summary>
    public string HttpUrl
    {
        get => field ?? (Settings.ServesHttp ? Labels["http"] : "");
        set
        {
            if (value.Length > 0)
                Labels["http"] = field = value;
        }
    }

    public NodeId NodeAt(Address address) => Peers.NodeAt(address);

    /// <summary>Starts a group that a feature needs, on all nodes unless <paramref name="with"/> names others.</summary>
    /// <exception cref="ConfigurationException">The application has a group with that name, or the group needs a directory and the node has none.</exception>
    public IReplicatedGroup AddGroup(GroupId id, string machine, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with)
    {
        if (Settings.Groups.Any(group => group.Id == id))
            throw new ConfigurationException($"actors.groups.{id}: the name is taken by a group of the application itself: choose another name for yours");
        var added = Adapt(Settings.LaterGroup(id, make, with));
        _featureGroups.Enqueue(added);
        return Node.AddDeclaredGroup(added);
    }

    private GroupSettings Adapt(GroupSettings group) => _plan.Features.Aggregate(group, (adapted, feature) => feature.Adapt(adapted));

    private NodeParts PartsOf(ExtendedActorSystem system, IStore store, Incarnation incarnation, SystemEnd end) => new()
    {
        Node = Settings.Node,
        Nodes = [.. Settings.Nodes.Keys],
        Peers = Peers,
        Cluster = Settings.Nodes.Count > RootRules.MaxNodes ? null : Settings.Joining with
        {
            Network = Peers,
            Seeds = new SeedLookup(system, Settings).FindAsync,
            RootBegins = () => Files?.RootBegins(),
            Refused = why =>
            {
                system.Log.Error("{0}", why);
                _refusal.TrySetResult(why);
            },
        },
        Disk = new NodeDisk(
            Settings.Cluster, Settings.Faults?.Around(store) ?? store, incarnation, NodeStart.Next(store, Clock))
        {
            Memory = Settings.Memory,
            Damage = Files?.Damage,
            Volume = Files?.Volume,
        },
        Clock = Clock,
        Time = end.Time,
        Ended = end.Ended,
        Random = Random.Shared,
        ActorOf = system.ActorOf,
        Log = Logging.GetLogger(system, typeof(ClusterNode)),
        Client = Settings.Client with { Gate = _plan.ContractGate },
        WhyMisread = kept => _plan.Contracts?.WhyMisread(kept),
        Backups = Settings.Backups,
        ReplaceAfter = Settings.ReplaceAfter,
        Environment = replicas =>
        {
            var hosted = replicas with { Labels = Labels, RunningCalls = Calls, CallTimeout = Settings.CallTimeout };
            return store is RocksDbStore files ? hosted with { LevelBegins = files.LevelBegins, Reclaimer = files.Reclaimer } : hosted;
        },
    };

    private static ConcurrentDictionary<string, string> LabelsOf(NodeSettings settings)
    {
        var labels = new ConcurrentDictionary<string, string>
        {
            ["pid"] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture),
            [NodeStatus.LibraryLabel] = ProgramVersions.Library,
            [NodeStatus.ApplicationLabel] = ProgramVersions.Application,
            ["detours"] = "",
            ["log-bytes"] = "",
            [Purge.QuarantinesLabel] = "",
            ["http"] = settings.HttpUrl,
        };
        if (settings.Tls is { } tls)
            labels["certificate-until"] = tls.Until.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        return labels;
    }
}
