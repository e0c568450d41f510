using System.Collections.Concurrent;
using Actors.Balancing;
using Actors.Broadcast;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Order;
using Actors.Sharding;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>One node: its groups, keyspaces, broadcast groups and jobs. Applications, clients and the simulator all build it.</summary>
internal sealed class ClusterNode : IGroupHost
{
    private readonly NodeParts _parts;
    private readonly Action<object> _send;
    private readonly ConcurrentDictionary<GroupId, GroupSettings> _settings = [];      // by name
    private readonly ConcurrentDictionary<GroupId, GroupMode> _modes = [];      // of the groups that were changed
    private readonly ConcurrentDictionary<GroupId, GroupDescriptor> _descriptors = [];
    private readonly ConcurrentDictionary<GroupId, ReplicaRole> _roles = [];
    private readonly ConcurrentDictionary<GroupId, DeclaredGroup> _declared = [];       // by name
    private readonly ConcurrentDictionary<string, EffectWorker> _effectWorkers = [];
    private readonly Lock _starting = new();        // so that no group starts after it was dropped
    private readonly Dictionary<GroupId, IActorRef> _nearHolders = [];
    private volatile IReadOnlyList<ShardBalancer> _balancers = [];
    private IActorRef _participants = ActorRefs.Nobody;

    /// <summary>Starts the node.</summary>
    /// <param name="parts">What it is built from.</param>
    /// <param name="groups">The groups of the configuration. Others may follow by <see cref="AddGroup"/>, except the directory.</param>
    public ClusterNode(NodeParts parts, IReadOnlyList<GroupSettings> groups)
    {
        _parts = parts;
        Jobs = new Jobs(parts.Time, parts.Log);
        Replication = new ReplicationHandle(parts.Node, () => Nodes) { FindKeys = KeysOf };
        Admin = new ClusterAdmin(this);
        Clients = parts.Disk is null ? new GroupClients(parts) : null;
        _send = parts.Between(Clients is not null ? Clients.Tell : message => Replicas.Tell(message, ActorRefs.NoSender));
        if (parts.Disk is { } disk)
        {
            Root = parts.Cluster is { } cluster ? new ClusterRoot(this, parts, cluster, disk) : null;
            groups = [.. groups.Select(Declare)];
            Replicas = parts.ActorOf(ReplicationNode.Props(EnvironmentOf(disk), groups, parts.Client), ReplicationNode.Name);
            Root?.Start();
        }

        foreach (var group in groups)
            Know(group, isShard: false, isLate: false);
    }

    public NodeId Id => _parts.Node;

    /// <summary>The present nodes.</summary>
    public IReadOnlyList<NodeId> Nodes => Root?.Local.Nodes ?? Clients?.Nodes ?? _parts.Nodes;

    /// <summary>Null on a node with a disk.</summary>
    public GroupClients? Clients { get; }

    /// <summary>Null without <see cref="NodeParts.Cluster"/>.</summary>
    public ClusterRoot? Root { get; }

    /// <summary>Null before <see cref="StartCatalog"/>.</summary>
    public Catalog? Catalog { get; private set; }

    public Examination Examination => new(this, Root?.Metadata, Root?.Decommissions);

    /// <summary>Empty on a node without a disk.</summary>
    public string ClusterName => _parts.Disk?.Cluster ?? "";

    public TimeProvider Time => _parts.Time;

    public Jobs Jobs { get; }

    public ReplicationHandle Replication { get; }

    public IClusterAdmin Admin { get; }

    /// <summary>The actor that supervises the replicas; nobody on a node without a disk.</summary>
    public IActorRef Replicas { get; } = ActorRefs.Nobody;

    /// <summary>Null before <see cref="StartBroadcast"/>.</summary>
    public IBroadcast? Broadcast { get; private set; }

    /// <summary>Null before <see cref="StartBroadcast"/>.</summary>
    public BroadcastMoves? BroadcastMoves { get; private set; }

    /// <summary>One for each keyspace of <see cref="AddKeyspace"/>.</summary>
    public IReadOnlyList<ShardBalancer> Balancers => _balancers;

    /// <summary>Null before the first <see cref="AddKeyspace"/>.</summary>
    public ShardPlacer? ShardPlacer { get; private set; }

    /// <summary>The operator's wishes for all keyspaces.</summary>
    public BalanceSwitch Balance => new(new ClusterTable(Connect(ShardMaps.Group)));

    /// <summary>Starts another group. Nothing changes if the node has it already.</summary>
    public GroupHandle AddGroup(GroupSettings group) => Start(group, isShard: false);

    /// <summary>Starts another group of the program. Unlike a created group, it begins again when its name was deleted.</summary>
    public GroupHandle AddDeclaredGroup(GroupSettings group)
    {
        lock (_starting)
            return AddGroup(Declare(group));
    }

    /// <summary>The client of a group that this node has, or that a node without replicas knows only by its name.</summary>
    public GroupHandle Connect(GroupId group) => _parts.Disk is null ? ClientOf(group) : Replication.Find(group);

    /// <summary>This node's copy of the metadata group. It is empty in a cluster without that group.</summary>
    public RootCopy Metadata => Root?.Local.Copy ?? Clients?.Metadata ?? RootCopy.Empty;

    /// <summary>The client of any group, also of one that is not in the settings of this node.</summary>
    public GroupHandle ClientOf(GroupId group) => HandleOf(() => group);

    public SeparateClient SeparateClientOf(GroupId group, string use, ClientSettings settings) => new(group, use, settings, _parts, () =>
    {
        List<NodeId> nodes = [.. (Root?.Local.HoldersOf(group) ?? []).Union(Nodes).DefaultIfEmpty(_parts.Node)];
        return Clients?.NodesFor(group) ?? new NodesChanged(nodes, nodes);
    });

    /// <summary>The settings of a group, with its present mode as far as this node knows it. Null for an unknown group.</summary>
    public GroupSettings? SettingsOf(GroupId group) =>
        _settings.TryGetValue(group.Name, out var settings) ? _modes.GetValueOrDefault(settings.Id)?.ApplyTo(settings) ?? settings : null;

    /// <summary>Null for a group that this node's program lacks.</summary>
    /// <remarks>It is made at the first call, because a factory that throws must fail only its own group.</remarks>
    public GroupDescriptor? DescriptorOf(GroupId group) => _settings.TryGetValue(group.Name, out var settings)
        ? _descriptors.GetOrAdd(settings.Id, GroupDescriptor.Of, settings.StateMachine)
        : null;

    /// <summary>Starts a keyspace. The groups of the node must include <see cref="ShardMaps.Group"/>.</summary>
    public Keyspace AddKeyspace(KeyspaceSettings settings)
    {
        var keyspace = KeyspaceOf(settings.Name, settings.Order, settings.Generation, settings);
        var jobs = keyspace.Jobs;
        keyspace.Holds = home => settings.NodesOf(home).Contains(Id);
        if (settings.SharesNearCopies)
            ShareNearCopies(keyspace, settings.RegionAround(Id));
        Replication.AddKeyspace(keyspace);
        Root?.Greeter.AddKeyspace(settings.Name, settings.Nodes.Contains(Id));
        ShardPlacer ??= StartShardPlacer(settings.Pace);
        new ShardMaps(keyspace, settings, shard => Start(shard, isShard: true), _parts.Log)
        {
            Self = Id,
            Cluster = Root?.ShardNodes,
            FirstMapOf = ShardPlacer.FirstMapOf,
        }.Start(jobs);

        var balancer = new ShardBalancer(settings, keyspace, _parts.ReplaceAfter, jobs, _parts.Log) { Cluster = Root?.ShardNodes };
        _balancers = [.. _balancers, balancer];
        RepeatAsLeader(ShardMaps.Group, $"look for hand-overs in {settings.Name}", settings.Pace.HandOver, _ =>
        {
            balancer.HandOver();
            return Task.CompletedTask;
        }, jobs: jobs);
        return keyspace;
    }

    /// <summary>Calls a handler for the effects of a group or keyspace that this node leads. Null when it has a handler already.</summary>
    /// <param name="handle">See <see cref="EffectParts.Handle"/>.</param>
    /// <param name="log">Gets the failures of the handler.</param>
    public EffectWorker? AddEffectHandler(
        string name, EffectSettings settings, Func<EffectOffer, CancellationToken, Task<byte[]>> handle, ILoggingAdapter log)
    {
        var failures = new ExceptionLog(_parts.Clock, log);
        var parts = new EffectParts(name, settings, handle)
        {
            Node = Id,
            Time = Time,
            OwnerOf = (group, row) => Destinations.OwnerOf(this, Root?.Local.Copy, group, row),
            LogFailure = (offer, failure) => failures.WriteOfEffect(name, offer.Attempts + 1, failure),
        };
        var worker = new EffectWorker(parts, Jobs.Part(), new Random(_parts.Random.Next()));
        return _effectWorkers.TryAdd(name, worker) ? worker : null;
    }

    /// <summary>Starts the created groups and keyspaces. The node must have a root, and those of its configuration.</summary>
    public Catalog StartCatalog(IDefinitionReader reader, ILoggingAdapter log)
    {
        var pause = TimeSpan.FromSeconds(1);
        Catalog = new Catalog(this, Root!.Metadata, Root.Greeter, Root.RetiredDeletions, Root.Absences, reader, log);
        RepeatAsLeader(ReservedGroups.Root, "end deletions", pause, Catalog.Deletions.EndAsync);
        RepeatAsLeader(ReservedGroups.Root, "take late nodes into created groups", pause, Catalog.Creations.TakeInLateAsync);
        return Catalog;
    }

    public NodeProbes NewProbes() => new(this, Examination, Root?.Local, Root?.Backups);

    /// <summary>The node must have a root.</summary>
    public ClusterMeter NewMeter() => new(this, Examination, Root!.Local, Root.Backups);

    /// <summary>Ends the groups and keyspaces that the root has deleted, and frees their disk.</summary>
    public void DropDeleted()
    {
        var copy = Root!.Local.Copy;
        var ended = _balancers.Where(balancer => copy.IsDeleted(balancer.Settings.FirstShard)).ToList();
        _balancers = [.. _balancers.Except(ended)];
        foreach (var keyspace in ended.Select(balancer => balancer.Keyspace))
        {
            Replication.RemoveKeyspace(keyspace.Name);
            Root.Greeter.RemoveKeyspace(keyspace.Name);
            keyspace.End();
            if (!_nearHolders.Remove(keyspace.Id, out var holders))
                continue;
            _send(new ServeRequests(keyspace.Id, ActorRefs.Nobody));
            holders.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        }

        lock (_starting)
        {
            foreach (var (name, group) in _settings.Where(group => copy.IsDeleted(group.Value.Id)))
            {
                _settings.TryRemove(name, out _);
                _modes.TryRemove(group.Id, out _);
                _descriptors.TryRemove(group.Id, out _);
                _roles.TryRemove(group.Id, out _);
                var declared = _declared.GetValueOrDefault(name);
                var keepsClient = declared?.Id == group.Id && !copy.IsDeleted(declared.Follow(copy).Id);
                if (!keepsClient)
                    Replication.Remove(name);
            }

            foreach (var (_, declared) in _declared.Where(each => !_settings.ContainsKey(each.Key)).OrderBy(each => each.Key))
                AddGroup(declared.Follow(copy));

            Root.Greeter.ForgetDeleted();
            _send(new DropDeleted());
        }
    }

    /// <summary>Opens a keyspace that a node without replicas knows only by its name.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">The nodes do not answer, or know no such keyspace.</exception>
    public async Task<Keyspace> ConnectToKeyspaceAsync(string name, ReadMode mode = ReadMode.Linearizable)
    {
        var map = await new ShardMapTable(Connect(ShardMaps.Group), name).ReadAsync(mode).ConfigureAwait(false);
        var keyspace = KeyspaceOf(name, map.Order, map.Generation, null);
        keyspace.Open(map);
        new ShardMaps(keyspace, null, _ => { }, _parts.Log).Start(Jobs);
        return keyspace;
    }

    /// <summary>Starts the participants. The groups of the node must include those that hold their order and their views.</summary>
    public IActorRef StartBroadcast(IReadOnlyList<BroadcastSettings> groups)
    {
        var environment = new BroadcastEnvironment
        {
            Start = _parts.Disk?.Start ?? 0,
            Node = Id,
            Peers = _parts.Peers,
            Clock = _parts.Clock,
            Seed = _parts.Random.Next(),
            Orderer = group =>
                new ReplicatedOrderer(ReplicatedOrderer.NameFor(group.Id), Replicas, group.DeliveredKept, group.MaxBufferedBytes),
            Views = new ReplicatedRegister(Replicas, ReplicatedRegister.Views),
            ClusterNodes = () => Nodes,
            Continuations = _parts.Continuations,
            Ended = _parts.Ended,
        };
        groups = Root is { Settings.IsOpen: true } ? [.. groups.Select(group => group with { IsOpen = true })] : groups;
        (var handle, _participants) = BroadcastHandle.Start(_parts.ActorOf, environment, groups);
        (Broadcast, BroadcastMoves) = (handle, new BroadcastMoves(handle, Time));
        if (Root is { } root && groups.Any(group => group.MayJoin is not null))
            Jobs.Repeat("move broadcast groups", TimeSpan.FromSeconds(1), _ => root.Decommissions.MoveBroadcastAsync(_parts.Log));
        foreach (var group in Root is { Settings.IsOpen: true } ? groups.Where(group => !group.AllNodes) : [])
        {
            var founders = new BroadcastFounders(handle, Root!.Local, Root.Settings.InitialNodes, Time, _parts.Log);
            Jobs.Start($"begin broadcast group {group.Id}", stop => founders.RunAsync(group, stop));
        }

        return _participants;
    }

    /// <summary>Repeats a job while this node believes that it leads a group. Two nodes may believe that at the same time.</summary>
    /// <param name="group">The group.</param>
    /// <param name="name">See <see cref="Jobs.Repeat"/>.</param>
    /// <param name="pause">The pause between two rounds.</param>
    /// <param name="work">One round.</param>
    /// <param name="rest">Called in place of a round while this node does not lead.</param>
    /// <param name="jobs">By default those of the node.</param>
    public void RepeatAsLeader(
        GroupId group, string name, TimeSpan pause, Func<CancellationToken, Task> work, Action? rest = null, Jobs? jobs = null) =>
        (jobs ?? Jobs).Repeat(name, pause, stop =>
        {
            if (_parts.Leads(_roles.GetValueOrDefault(group) is ReplicaRole.Primary or ReplicaRole.Head))
                return work(stop);
            rest?.Invoke();
            return Task.CompletedTask;
        });

    /// <summary>Passes on what the membership service believes about another node.</summary>
    public void Hint(NodeId peer, bool isSuspected)
    {
        Replicas.Tell(new PeerHint(peer, isSuspected), ActorRefs.NoSender);
        _participants.Tell(new PeerHint(peer, isSuspected), ActorRefs.NoSender);
    }

    /// <summary>Takes a message of another node.</summary>
    public void Receive(object message)
    {
        if (message is ReplicationMessage or BroadcastMessage)
            (message is ReplicationMessage ? Replicas : _participants).Tell(message, ActorRefs.NoSender);
    }

    private ReplicationEnvironment EnvironmentOf(NodeDisk disk) => _parts.Environment(new ReplicationEnvironment
    {
        Cluster = disk.Cluster,
        Node = Id,
        Nodes = _parts.Nodes,
        Incarnation = disk.Incarnation,
        Store = disk.Store,
        DiskWatch = Root?.DiskWatch,
        Start = disk.Start,
        Memory = disk.Memory,
        Damage = disk.Damage,
        Volume = disk.Volume,
        RequestBudget = disk.Memory is null ? null : new RequestBudget(disk.Memory),
        Peers = _parts.Peers,
        Clock = _parts.Clock,
        Seed = _parts.Random.Next(),
        ViewAuthority = client => new DirectoryClient(client),
        ModeFound = (group, mode) => _modes[group] = mode,
        RoleFound = OnRole,
        FindDestination = envelope => Destinations.Find(this, Root?.Local.Copy, envelope),
        FindEffectWorker = _effectWorkers.GetValueOrDefault,
        Root = Root?.Local,
        IsReplaced = Root is null ? null : Root.Local.IsReplaced,
    });

    private ShardPlacer StartShardPlacer(ShardPace pace)
    {
        var placer = new ShardPlacer(() => _balancers, new Placer(ClientOf, Time, _parts.Log), Balance, Root?.ShardNodes, Time);
        RepeatAsLeader(ShardMaps.Group, "place the shards", pace.Balance, placer.PlaceAsync, placer.Rest);
        return placer;
    }

    private void OnRole(GroupId group, ReplicaRole role)
    {
        _roles[group] = role;
        if (role is ReplicaRole.OutOfService)
            Root?.Local.NoteFailed(group);
    }

    // The actor hears of the group first, because a caller that finds it may use it at once.
    private GroupHandle Start(GroupSettings group, bool isShard)
    {
        lock (_starting)
        {
            if (Root?.Local.IsDeleted(group.Id) is true)
                return ApplicationClientOf(group.Id);
            _send(new StartGroup(group.Validated()));
            return Know(group, isShard, isLate: true);
        }
    }

    private GroupHandle Know(GroupSettings group, bool isShard, bool isLate)
    {
        var handle = Replication.Add(ApplicationClientOf(group.Id), isShard);
        _settings.TryAdd(group.Id.Name, group);
        Root?.Greeter.Add(group, isLate);
        return handle;
    }

    private MemoryBudget? Memory => _parts.Disk is { } disk ? disk.Memory : _parts.ClientMemory;

    private GroupSettings Declare(GroupSettings group) => _declared.GetOrAdd(group.Id, new DeclaredGroup(group)).Follow(Root?.Local.Copy);

    private GroupHandle ApplicationClientOf(GroupId group) =>
        _declared.TryGetValue(group.Name, out var declared) && declared.Id == group ? HandleOf(() => declared.Id) : ClientOf(group);

    private GroupHandle HandleOf(Func<GroupId> group) =>
        new(group().Name, message => _send(new ForClient(group(), message)), message => _send(new ForReplica(group(), message)))
        {
            Time = Time,
            Continuations = _parts.Continuations,
            Ended = _parts.Ended,
            WatchBytes = Memory?.ShareOf(groups: 1).History ?? long.MaxValue,     // a watch that resumes gets a whole history
        };

    private Keyspace KeyspaceOf(string name, PlaceOrder order, int generation, KeyspaceSettings? settings) =>
        new(name, order, ClientOf, _parts.Client.RequestTimeout)
        {
            Settings = settings,
            Time = Time,
            Table = new ShardMapTable(Connect(ShardMaps.Group), name, generation),
            Jobs = Jobs.Part(),
        };

    private void ShareNearCopies(Keyspace keyspace, IReadOnlyList<NodeId> region)
    {
        var holders = _parts.ActorOf(NearHolders.Props(keyspace, Id, region, _parts.Peers), $"replication-near-{keyspace.Id}");
        _nearHolders[keyspace.Id] = holders;
        _send(new ServeRequests(keyspace.Id, holders));
        keyspace.AskHolder = async (query, timeout) =>
        {
            var done = new TaskCompletionSource<GroupReply>(_parts.Continuations);
            using var stop = keyspace.Jobs.Stopping.Register(() => done.TrySetResult(NearHolders.Stopped));
            holders.Tell(new Query(query, ReadMode.Near, timeout, reply => done.TrySetResult(reply)), ActorRefs.NoSender);
            return await done.Task.ConfigureAwait(false);
        };
    }

    // Another state machine could take a put for one of its own commands.
    private IReplicatedGroup? KeysOf(string name) =>
        Replication.FindKeyspace(name) is Keyspace { HasKeys: true } keyspace ? keyspace.Keys
        : DescriptorOf(new GroupId(name)) is { Kind: GroupKind.Application, HasKeys: true } ? Replication.Group(name)
        : null;
}
