using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Hosting.Clients;
using Actors.Hosting.Connections;
using Actors.Hosting.Monitoring;
using Actors.Hosting.Platform;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Timing;
using Actors.Wire;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Gives a <see cref="ClusterNode"/> the sockets, store and clock of a process. It starts on first use.</summary>
internal sealed class ReplicationExtension : IExtension, IHostedNode
{
    /// <summary>How long the host waits for the hand-over when it stops. The replicas give up a little earlier.</summary>
    private static readonly TimeSpan HandOverLimit = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan LogSizeInterval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, string> _labels;
    private readonly TaskCompletionSource<string> _refusal = new();
    private readonly ConcurrentQueue<GroupSettings> _featureGroups = [];
    private readonly RocksDbStore? _files;

    /// <exception cref="ConfigurationException">The system was started without replication, or listens on another address than its node's.</exception>
    public ReplicationExtension(ExtendedActorSystem system)
    {
        if (system.Settings.Setup.Get<ClientSetup>().HasValue)
            throw new ConfigurationException("a client node has no broadcast, operations or HTTP API: use them on a node with a disk");
        var setup = system.Settings.Setup.Get<ReplicationSetup>();
        if (!setup.HasValue)
            throw new ConfigurationException($"actor system '{system.Name}' has no replication: call WithReplication(...) in AddAkka(...)");
        var (store, incarnation) = setup.Value.Claim(system);
        _files = store as RocksDbStore;
        IsNew = !store.Scan(Table.Meta, [], null).Any();

        Settings = setup.Value.Settings;
        if (Settings.Nodes.Count > RootRules.MaxNodes && new RootStore(store).Get(RootStore.Identity, ClusterIdentity.Read) is not null)
            throw new ConfigurationException($"actors.nodes: a cluster that has its root cannot grow beyond {RootRules.MaxNodes} nodes");
        Prepare(system);
        PrepareHttp(system);
        Peers = new RemotePeers(system, Settings.Nodes, Settings.DelayTo) { Faults = Settings.Faults };
        Peers.Move(Settings.Node, system.Provider.DefaultAddress);
        if (Settings.NodesFromCluster.Count > 0)
            system.ActorOf(ClusterAddresses.Props(Settings, Peers), "replication-addresses");
        _labels = Labels(Settings);
        Peers.OnDetours(text => _labels["detours"] = text);

        var calls = new RunningCalls(Path.GetFullPath(Path.Combine(Settings.DataDirectory, RunningCalls.FileName)));
        system.RegisterOnTermination(calls.Dispose);
        Node = new DiskNode(PartsOf(system, store, incarnation, calls), Settings.Groups);
        Projections = Node.Root is { } root ? new ProjectionRoster(root.Local, root.Table, root.RetiredDeletions, Node.Replication) : null;
        Probes = Node.NewProbes();
        if (Node.Root is not null)
            Node.NewMeter().Start();
        Node.Jobs.Repeat("describe the store", LogSizeInterval, _ =>
        {
            if (store is RocksDbStore files)
                Describe(files, _labels);
            return Task.CompletedTask;
        });
        if (store is RocksDbStore { Volume: var volume })
            Watch(volume);
        Node.Jobs.Repeat("look for calls that hang", WatchdogTick.Interval, _ =>
        {
            Node.Replicas.Tell(WatchdogTick.Instance, ActorRefs.NoSender);
            EndProcessIfHung(calls);
            return Task.CompletedTask;
        });
        foreach (var keyspace in Settings.Keyspaces)
            Node.AddKeyspace(keyspace);
        var participants = Node.StartBroadcast(Settings.BroadcastGroups);
        Catalog = new GroupCatalog(Node, Settings, system);
        ClientConnections.Of(system).Serve(DirectConnections.Of(system).Senders, Node.Jobs);
        ProcessReports.Serve(system);

        system.ActorOf(MembershipHints.Props(Peers, Node.Replicas, participants), MembershipHints.Name);
        Precompiler.PrepareFailover();
        ProcessorWaits.Watch();
        if (Settings.Tls is { } tls)
            system.ActorOf(CertificateWatch.Props(Settings.Node, tls, _labels), "replication-certificates");
        foreach (var target in Settings.BackupConnections)
            system.RegisterOnTermination(target.Dispose);
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "replication-hand-over", () => HandOver(system));
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "replication-jobs", StopJobs);
        if (!StoreStatePhase.TryAddTask(system, () => StoreState(system)))
            system.Log.Warning("a stop will not store the state: let the phase actor-system-terminate depend on replication-store-state");
        system.RegisterOnTermination(Node.Jobs.Stop);       // a system may end without its phases
    }

    public NodeSettings Settings { get; }

    /// <summary>True when this node starts for the first time, with an empty store.</summary>
    public bool IsNew { get; }

    /// <inheritdoc cref="RocksDbStore.SkippedTombstones"/>
    public long SkippedTombstones => _files?.SkippedTombstones ?? 0;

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

    public IGroupCatalog Catalog { get; }

    public RemotePeers Peers { get; }

    /// <summary>The base URL at which this node serves the HTTP API. While it is empty, the status shows <c>actors.http</c>.</summary>
    public string HttpUrl
    {
        get => field ?? (Settings.ServesHttp ? _labels["http"] : "");
        set
        {
            if (value.Length > 0)
                _labels["http"] = field = value;
        }
    }

    public static ReplicationExtension Of(ActorSystem system) => system.WithExtension<ReplicationExtension, Id>();

    public NodeId NodeAt(Address address) => Peers.NodeAt(address);

    /// <summary>Starts a group that a feature needs, on all nodes unless <paramref name="with"/> names others.</summary>
    /// <exception cref="ConfigurationException">The application has a group with that name, or the group needs a directory and the node has none.</exception>
    public IReplicatedGroup AddGroup(GroupId id, string machine, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with)
    {
        if (Settings.Groups.Any(group => group.Id == id))
            throw new ConfigurationException($"actors.groups.{id}: the name is taken by a group of the application itself: choose another name for yours");
        var added = Settings.LaterGroup(id, make, with);
        _featureGroups.Enqueue(added);
        return Node.AddDeclaredGroup(added);
    }

    /// <summary>Called when all features have added their groups and projections. From then on, the node reports what it lacks.</summary>
    public void EndStart(ActorSystem system)
    {
        if (!system.Settings.Setup.Get<ReplicationSetup>().Value.IsAlone)
            DowningAdvice.Log((ExtendedActorSystem)system, Settings with { Groups = [.. Settings.Groups, .. _featureGroups] });
        Node.Root?.Absences.Start(Node.Jobs);
        Projections?.Start(Node.Jobs);
    }

    private void Prepare(ExtendedActorSystem system)
    {
        ClusterAddresses.RequireMember(system, Settings);
        Listening.RequireListening(system, Settings);
        NodeRole.RequireIfCounted(system);
        RefusedPeers.Survive(system);
        OutOfMemory.Watch();
        if (Settings.Warning is { } warning)
            system.Log.Warning("{0}", warning);
        ShortDurations.Warn(system, ShortDurations.Timers(Settings));
    }

    private void PrepareHttp(ExtendedActorSystem system)
    {
        if (system.Settings.Setup.Get<HttpServerSetup>() is { HasValue: true } server)
            server.Value.Prepare(system, Settings);
        else if (Settings is { Http: { } http, ServesHttp: false })
            system.Log.Warning("actors.http = {0} opens no port by itself: call WithReplicationApi() of Actors.Hosting.Http", http);
    }

    private NodeParts PartsOf(ExtendedActorSystem system, IStore store, Incarnation incarnation, RunningCalls calls) => new()
    {
        Node = Settings.Node,
        Nodes = [.. Settings.Nodes.Keys],
        Peers = Peers,
        Cluster = Settings.Nodes.Count > RootRules.MaxNodes ? null : Settings.Joining with
        {
            Network = Peers,
            Seeds = new SeedLookup(system, Settings).FindAsync,
            RootBegins = () => (store as RocksDbStore)?.RootBegins(),
            Refused = why =>
            {
                system.Log.Error("{0}", why);
                _refusal.TrySetResult(why);
            },
        },
        Disk = new NodeDisk(
            Settings.Cluster, Settings.Faults?.Around(store) ?? store, incarnation, NodeStart.Next(store, SystemClock.Instance))
        {
            Memory = Settings.Memory,
            Damage = (store as RocksDbStore)?.Damage,
            Volume = (store as RocksDbStore)?.Volume,
        },
        Clock = SystemClock.Instance,
        Time = SystemEnd.Of(system).Time,
        Ended = SystemEnd.Of(system).Ended,
        Random = Random.Shared,
        ActorOf = system.ActorOf,
        Log = Logging.GetLogger(system, typeof(ClusterNode)),
        Client = Settings.Client,
        Backups = Settings.Backups,
        ReplaceAfter = Settings.ReplaceAfter,
        Environment = replicas =>
        {
            var hosted = replicas with { Labels = _labels, RunningCalls = calls, CallTimeout = Settings.CallTimeout };
            return store is RocksDbStore files ? hosted with { LevelBegins = files.LevelBegins, Reclaimer = files.Reclaimer } : hosted;
        },
    };

    // The store measures as it writes. Compactions and other programs change the free space too.
    private void Watch(Volume volume)
    {
        VolumeMeter.Report(volume, Settings.Node.Value, Node.Jobs.Stopping);
        Node.Jobs.Repeat("measure the volume", WatchdogTick.Interval, _ =>
        {
            volume.Measure();
            return Task.CompletedTask;
        });
    }

    // .NET cannot stop a thread, and an orderly stop would wait for it.
    private void EndProcessIfHung(RunningCalls calls)
    {
        var isExcused = Debugger.IsAttached || Node.Root?.DiskWatch is { IsStuck: true };
        if (!isExcused && calls.FindHang(Settings.CallTimeout / WatchdogTick.Interval) is { } caller)
            Environment.FailFast($"{caller} has hung for {Settings.CallTimeout.TotalSeconds} s (actors.call-timeout): restart this node");
    }

    private async Task<Done> HandOver(ActorSystem system)
    {
        // If the system was aborted, no actor answers.
        await Task.WhenAny(Node.Replicas.Ask<ReadyToStop>(PrepareToStop.Instance, HandOverLimit), system.WhenTerminated)
            .ConfigureAwait(false);
        return Done.Instance;
    }

    private async Task<Done> StopJobs()
    {
        await Node.Jobs.StopAsync().ConfigureAwait(false);
        return Done.Instance;
    }

    private async Task<Done> StoreState(ActorSystem system)
    {
        var stored = Node.Replicas.Ask<ReadyToStop>(StoreAndStop.Instance, ReplicationNode.StopLimit);
        await Task.WhenAny(stored, system.WhenTerminated).ConfigureAwait(false);
        if (stored.Exception is not null)
            system.Log.Warning("a replica has not stored its state in time: the next start may apply its last entries again");
        return Done.Instance;
    }

    private static void Describe(RocksDbStore store, ConcurrentDictionary<string, string> labels)
    {
        const int NamedQuarantines = 10;        // a label has at most 256 characters
        labels["log-bytes"] = store.LogBytes.ToString(CultureInfo.InvariantCulture);
        labels[Purge.QuarantinesLabel] = string.Join(", ", store.Quarantines.Order(StringComparer.Ordinal).Take(NamedQuarantines));
    }

    private static ConcurrentDictionary<string, string> Labels(NodeSettings settings)
    {
        var labels = new ConcurrentDictionary<string, string>
        {
            ["pid"] = Environment.ProcessId.ToString(CultureInfo.InvariantCulture),
            [NodeStatus.LibraryLabel] = ProgramVersions.Library,
            [NodeStatus.ApplicationLabel] = ProgramVersions.Application,
            ["detours"] = "",
            ["log-bytes"] = "",
            [Purge.QuarantinesLabel] = "",
            ["http"] = settings.Http is { } http ? $"{(settings.Tls is null ? "http" : "https")}://{http}" : "",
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
