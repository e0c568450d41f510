using System.Collections.Concurrent;
using System.Globalization;
using Actors.Broadcast;
using Actors.Clustering;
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
internal sealed class ReplicationExtension : IExtension, IHostedNode
{
    private readonly TaskCompletionSource<string> _refusal = new();
    private readonly ConcurrentQueue<GroupSettings> _featureGroups = [];
    private readonly Func<GroupSettings, GroupSettings> _markReadModel;

    private ReplicationExtension(ExtendedActorSystem system)
    {
        var feature = NodePlan.Of(system).Find<DiskNodeFeature>()!;
        var (store, incarnation) = feature.Resources.Claimed;
        Settings = feature.Settings;
        Files = store as RocksDbStore;
        IsNew = !store.Scan(Table.Meta, [], null).Any();
        Peers = new RemotePeers(system, Settings.Nodes, Settings.DelayTo) { Faults = Settings.Faults };
        Peers.Move(Settings.Node, system.Provider.DefaultAddress);
        if (Settings.NodesFromCluster.Count > 0)
            system.ActorOf(ClusterAddresses.Props(Settings, Peers), "replication-addresses");
        Labels = LabelsOf(Settings);
        Peers.OnDetours(text => Labels["detours"] = text);

        Calls = new RunningCalls(Path.GetFullPath(Path.Combine(Settings.DataDirectory, RunningCalls.FileName)));
        system.RegisterOnTermination(Calls.Dispose);
        _markReadModel = group => IDeclaresProjection.MarkReadModel(system, group);
        var parts = PartsOf(system, store, incarnation, NodePlatform.Of(system).Clock);
        Node = new DiskNode(parts, [.. Settings.Groups.Select(_markReadModel)]);
        Projections = Node.Root is { } root ? new ProjectionRoster(root.Local, root.Table, root.RetiredDeletions, Node.Replication) : null;
        Probes = Node.NewProbes();
    }

    /// <summary>What the status shows of this process.</summary>
    public ConcurrentDictionary<string, string> Labels { get; }

    /// <summary>Null for a store in memory.</summary>
    public RocksDbStore? Files { get; }

    public RunningCalls Calls { get; }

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

    /// <summary>Starts the node at its first use.</summary>
    /// <exception cref="ConfigurationException">The system has no node with a disk, or listens on another address.</exception>
    public static ReplicationExtension Of(ActorSystem system)
    {
        var kind = NodePlan.Of(system).Kind ?? throw new ConfigurationException(
            $"actor system '{system.Name}' has no replication: call AddActors, or AddReplication beside AddAkka");
        if (kind is NodeKind.Client)
            throw new ConfigurationException("a client node has no broadcast, operations or HTTP API: use them on a node with a disk");
        NodeLifecycle.Of(system).StartNode();
        return system.WithExtension<ReplicationExtension, Id>();
    }

    public NodeId NodeAt(Address address) => Peers.NodeAt(address);

    /// <summary>Starts a group that a feature needs, on all nodes unless <paramref name="with"/> names others.</summary>
    /// <exception cref="ConfigurationException">The application has a group with that name, or the group needs a directory and the node has none.</exception>
    public IReplicatedGroup AddGroup(GroupId id, string machine, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with)
    {
        if (Settings.Groups.Any(group => group.Id == id))
            throw new ConfigurationException($"actors.groups.{id}: the name is taken by a group of the application itself: choose another name for yours");
        var added = _markReadModel(Settings.LaterGroup(id, make, with));
        _featureGroups.Enqueue(added);
        return Node.AddDeclaredGroup(added);
    }

    private NodeParts PartsOf(ExtendedActorSystem system, IStore store, Incarnation incarnation, IClock clock) => new()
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
            Settings.Cluster, Settings.Faults?.Around(store) ?? store, incarnation, NodeStart.Next(store, clock))
        {
            Memory = Settings.Memory,
            Damage = Files?.Damage,
            Volume = Files?.Volume,
        },
        Clock = clock,
        Time = SystemEnd.Of(system).Time,
        Ended = SystemEnd.Of(system).Ended,
        Random = Random.Shared,
        ActorOf = system.ActorOf,
        Log = Logging.GetLogger(system, typeof(ClusterNode)),
        Client = Settings.Client with { Gate = NodePlan.Of(system).ContractGate },
        WhyMisread = kept => NodePlan.Of(system).Find<IComparesContracts>()?.WhyMisread(kept),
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

    private sealed class Id : ExtensionIdProvider<ReplicationExtension>
    {
        public override ReplicationExtension CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
