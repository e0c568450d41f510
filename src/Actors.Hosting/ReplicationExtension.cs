using System.Collections.Concurrent;
using System.Globalization;
using Actors.Broadcast;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Replication.Order;
using Actors.Sharding;
using Actors.Storage;
using Actors.Timing;
using Actors.Wire;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>The replication of one actor system. It starts on first use and stops with the system.</summary>
internal sealed class ReplicationExtension : IExtension
{
    /// <summary>How long the host waits for the hand-over when it stops. The replicas give up a little earlier.</summary>
    private static readonly TimeSpan HandOverLimit = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan LogSizeInterval = TimeSpan.FromSeconds(5);

    /// <exception cref="ConfigurationException">The system was started without replication, or listens on another address than its node's.</exception>
    public ReplicationExtension(ExtendedActorSystem system)
    {
        var setup = system.Settings.Setup.Get<ReplicationSetup>();
        if (!setup.HasValue)
            throw new ConfigurationException($"actor system '{system.Name}' has no replication: call WithReplication(...) in AddAkka(...)");
        setup.Value.Port?.Dispose();
        var store = setup.Value.Store;
        StoreCloser.Start(system, store);
        IsNew = !store.Scan(Table.Meta, [], null).Any();

        Settings = setup.Value.Settings;
        ClusterAddresses.RequireMember(system, Settings);
        Listening.RequireListening(system, Settings);
        DowningAdvice.Log(system, Settings);
        RefusedPeers.Survive(system);
        Store = new SlowableStore(store);
        Peers = new RemotePeers(system, Settings.Nodes, Settings.DelayTo);
        Peers.Move(Settings.Node, system.Provider.DefaultAddress);
        if (Settings.NodesFromCluster.Count > 0)
            system.ActorOf(ClusterAddresses.Props(Settings, Peers), "replication-addresses");
        var labels = Labels(Settings);
        Peers.OnDetours(text => labels["detours"] = text);
        // Not on the scheduler's thread: a stalled disk would stop all timers.
        system.Scheduler.Advanced.ScheduleRepeatedly(TimeSpan.Zero, LogSizeInterval, () => Task.Run(() => Describe(store, labels)));
        Describe(store, labels);
        OutOfMemory.Watch();
        var start = NodeStart.Next(store, SystemClock.Instance);
        var environment = new ReplicationEnvironment
        {
            Start = start,
            Cluster = Settings.Cluster,
            Node = Settings.Node,
            Nodes = [.. Settings.Nodes.Keys],
            Incarnation = store.Incarnation,
            Store = Store,
            LevelBegins = store.LevelBegins,
            Reclaimer = store.Reclaimer,
            Memory = Settings.Memory,
            Peers = Peers,
            Clock = SystemClock.Instance,
            Seed = Random.Shared.Next(),
            Labels = labels,
            ViewAuthority = client => new DirectoryClient(client),
        };
        if (Settings.Warning is { } warning)
            system.Log.Warning("{0}", warning);
        ShortDurations.Warn(system, ShortDurations.Timers(Settings));
        (Handle, Node) = ReplicationHandle.Start(system, environment, Settings.Groups, Settings.Client);
        if (Settings.Keyspaces.Count > 0)
        {
            var end = EndOf(system);
            var movers = Settings.Keyspaces.ToDictionary(keyspace => keyspace.Name, keyspace => Start(system, keyspace, end));
            Balancer = new ShardBalancer(Handle, Settings.Keyspaces, movers, Settings.ReplaceAfter, Logging.GetLogger(system, typeof(ShardBalancer)));
            _ = Balancer.RunAsync(end);
        }

        (Broadcast, var broadcast) = BroadcastHandle.Start(
            system,
            new BroadcastEnvironment
            {
                Start = start,
                Node = Settings.Node,
                Peers = Peers,
                Clock = SystemClock.Instance,
                Seed = Random.Shared.Next(),
                Orderer = group => new ReplicatedOrderer(ReplicatedOrderer.NameFor(group.Id), Node, group.DeliveredKept, group.MaxBufferedBytes),
                Views = new ReplicatedRegister(Node, ReplicatedRegister.Views),
            },
            Settings.BroadcastGroups);
        system.ActorOf(MembershipHints.Props(Peers, Node, broadcast), "replication-hints");
        if (Settings.Tls is { } tls)
            system.ActorOf(CertificateWatch.Props(Settings.Node, tls), "replication-certificates");
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "replication-hand-over", () => HandOver(system));
    }

    public NodeSettings Settings { get; }

    /// <summary>True when this node starts for the first time, with an empty store.</summary>
    public bool IsNew { get; }

    public IReplication Replication => Handle;

    /// <summary>The same object, with the methods that the catalog needs.</summary>
    public ReplicationHandle Handle { get; }

    public IBroadcast Broadcast { get; }

    /// <summary>Null without keyspaces.</summary>
    public ShardBalancer? Balancer { get; }

    /// <summary>The actor that supervises the replicas.</summary>
    public IActorRef Node { get; }

    public RemotePeers Peers { get; }

    public SlowableStore Store { get; }

    public static ReplicationExtension Of(ActorSystem system) => system.WithExtension<ReplicationExtension, Id>();

    /// <summary>Starts a group that another package needs, on all nodes unless <paramref name="with"/> names others.</summary>
    /// <exception cref="ConfigurationException">The application has a group with that name, or the group needs a directory and the node has none.</exception>
    public IReplicatedGroup AddGroup(GroupId id, Func<IStateMachine> stateMachine, Func<GroupSettings, GroupSettings> with)
    {
        if (Settings.Groups.Any(group => group.Id == id))
            throw new ConfigurationException($"actors.groups.{id}: the name is taken by a group of the application itself: choose another name for yours");
        var group = with(new GroupSettings { Id = id, InitialMembers = [.. Settings.Nodes.Keys], MinInView = Math.Min(2, Settings.Nodes.Count), StateMachine = stateMachine });
        if (group.Authority is ViewAuthority.Directory && Settings.Groups.All(other => other.Id != GroupSettings.Directory))
            throw new ConfigurationException($"group '{id}': a chain, or a group with authority = directory, needs the directory; it runs only if WithReplication also has such a group, or sets DirectoryMembers");
        Handle.Add(group);
        return Handle.Group(id);
    }

    /// <summary>A token that is cancelled when the system ends.</summary>
    public static CancellationToken EndOf(ActorSystem system)
    {
        var end = new CancellationTokenSource();
        system.RegisterOnTermination(end.Cancel);
        return end.Token;
    }

    /// <summary>Starts a keyspace on this node. Returns what hands its ranges over.</summary>
    private RangeMover Start(ExtendedActorSystem system, KeyspaceSettings settings, CancellationToken end)
    {
        var table = new ShardMapTable(Handle.Group(ShardMaps.Group), settings.Name);
        var keyspace = new Keyspace(settings.Name, settings.Order, Handle.Group, Settings.Client.RequestTimeout) { Table = table, Holds = home => settings.NodesOf(home).Contains(Settings.Node) };
        if (settings.SharesNearCopies)
            ShareNearCopies(system, keyspace, settings.RegionAround(Settings.Node), end);
        Handle.AddKeyspace(keyspace);
        system.ActorOf(ShardMaps.Props(settings, keyspace, new ReplicatedRegister(Node, ShardMaps.Group), Handle.AddShard), $"replication-keyspace-{settings.Name}");
        var log = Logging.GetLogger(system, typeof(RangeMover));
        var mover = new RangeMover(table, keyspace.Group, TimeProvider.System, line => log.Info("keyspace '{0}': {1}", settings.Name, line));
        _ = new HandoverRunner(Handle, keyspace, mover, log).RunAsync(end);
        return mover;
    }

    private void ShareNearCopies(ExtendedActorSystem system, Keyspace keyspace, IReadOnlyList<NodeId> region, CancellationToken end)
    {
        var holders = system.ActorOf(NearHolders.Props(keyspace, Settings.Node, region, Peers), $"replication-near-{keyspace.Name}");
        Node.Tell(new ServeRequests(new GroupId(keyspace.Name), holders), ActorRefs.NoSender);
        keyspace.AskHolder = async (query, timeout) =>
        {
            var done = new TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously);
            using var stop = end.Register(() => done.TrySetResult(NearHolders.Stopped));
            holders.Tell(new Query(query, ReadMode.Near, timeout, reply => done.TrySetResult(reply)), ActorRefs.NoSender);
            return await done.Task.ConfigureAwait(false);
        };
    }

    private async Task<Done> HandOver(ActorSystem system)
    {
        // If the system was aborted, no actor answers.
        await Task.WhenAny(Node.Ask<ReadyToStop>(PrepareToStop.Instance, HandOverLimit), system.WhenTerminated).ConfigureAwait(false);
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
            ["detours"] = "",       // these change, but the number of labels must not: a message may be written at that moment
            ["log-bytes"] = "",
            [Purge.QuarantinesLabel] = "",
        };
        if (settings.Http is { } http)
            labels["http"] = $"{(settings.Tls is null ? "http" : "https")}://{http}";
        if (settings.Tls is { } tls)
            labels["certificate-until"] = tls.Until.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        return labels;
    }

    private sealed class Id : ExtensionIdProvider<ReplicationExtension>
    {
        public override ReplicationExtension CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
