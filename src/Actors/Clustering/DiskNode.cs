using System.Collections.Concurrent;
using Actors.Broadcast;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Client;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>A node with a store. It runs replicas and broadcast participants, and takes part in the metadata group.</summary>
internal sealed class DiskNode : ClusterNode, IGroupHost
{
    private readonly ConcurrentDictionary<GroupId, GroupMode> _modes = [];      // of the groups that were changed
    private readonly ConcurrentDictionary<GroupId, ReplicaRole> _roles = [];
    private readonly ConcurrentDictionary<GroupId, DeclaredGroup> _declared = [];       // by name
    private readonly ConcurrentDictionary<string, EffectWorker> _effectWorkers = [];
    private readonly Lock _starting = new();        // so that no group starts after it was dropped
    private NodeBroadcast? _broadcast;

    /// <summary>Starts the node.</summary>
    /// <param name="parts">What it is built from, with a disk.</param>
    /// <param name="groups">The groups of the configuration. Others may follow by <see cref="AddGroup"/>, except the directory.</param>
    public DiskNode(NodeParts parts, IReadOnlyList<GroupSettings> groups) : base(parts)
    {
        var disk = parts.Disk ?? throw new ArgumentException("a node with replicas needs a disk", nameof(parts));
        Memory = disk.Memory;
        Root = parts.Cluster is { } cluster ? new ClusterRoot(this, parts, cluster, disk, () => _broadcast?.Moves) : null;
        groups = [.. groups.Select(Declare)];
        Replicas = parts.ActorOf(ReplicationNode.Props(EnvironmentOf(disk), groups, parts.Client), ReplicationNode.Name);
        Root?.Start();
        foreach (var group in groups)
            Know(group, isShard: false, isLate: false);
    }

    public override IReadOnlyList<NodeId> Nodes => Root?.Local.Nodes ?? _parts.Nodes;

    public override ClusterRoot? Root { get; }

    public override RootCopy Metadata => Root?.Local.Copy ?? RootCopy.Empty;

    public override IBroadcast? Broadcast => _broadcast?.Handle;

    /// <summary>Null before <see cref="StartCatalog"/>.</summary>
    public Catalog? Catalog { get; private set; }

    /// <summary>The actor that supervises the replicas.</summary>
    public IActorRef Replicas { get; } = ActorRefs.Nobody;

    /// <summary>The actor that supervises the broadcast participants.</summary>
    public IActorRef Participants => _broadcast?.Participants ?? ActorRefs.Nobody;

    public override MemoryBudget? Memory { get; }

    public override GroupHandle Connect(GroupId group) => Replication.Find(group);

    public override GroupSettings? SettingsOf(GroupId group) =>
        _settings.TryGetValue(group.Name, out var settings) ? _modes.GetValueOrDefault(settings.Id)?.ApplyTo(settings) ?? settings : null;

    /// <summary>Starts another group. Nothing changes if the node has it already.</summary>
    public GroupHandle AddGroup(GroupSettings group) => Start(group, isShard: false);

    /// <summary>Starts another group of the program. Unlike a created group, it begins again when its name was deleted.</summary>
    public GroupHandle AddDeclaredGroup(GroupSettings group)
    {
        lock (_starting)
            return AddGroup(Declare(group));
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

    public bool HasEffectHandler(string name) => _effectWorkers.ContainsKey(name);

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
        DropKeyspaces(Root, copy);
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

    /// <summary>Starts the participants. The groups of the node must include those that hold their order and their views.</summary>
    public IActorRef StartBroadcast(IReadOnlyList<BroadcastSettings> groups)
    {
        _broadcast = new NodeBroadcast(_parts, () => Nodes, Replicas, groups);
        if (Root is not null)
            _broadcast.FollowCluster(Root, Jobs);
        return Participants;
    }

    /// <summary>Passes on what the membership service believes about another node.</summary>
    public void Hint(NodeId peer, bool isSuspected)
    {
        Replicas.Tell(new PeerHint(peer, isSuspected), ActorRefs.NoSender);
        Participants.Tell(new PeerHint(peer, isSuspected), ActorRefs.NoSender);
    }

    /// <summary>Takes a message of another node.</summary>
    public void Receive(object message)
    {
        if (message is ReplicationMessage or BroadcastMessage)
            (message is ReplicationMessage ? Replicas : Participants).Tell(message, ActorRefs.NoSender);
    }

    protected override void Deliver(object message) => Replicas.Tell(message, ActorRefs.NoSender);

    public override bool Leads(GroupId group) => _roles.GetValueOrDefault(group) is ReplicaRole.Primary or ReplicaRole.Head;

    // The actor hears of the group first, because a caller that finds it may use it at once.
    protected override GroupHandle Start(GroupSettings group, bool isShard)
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
        Gate = _parts.Client.Gate,
        IsReplaced = Root is null ? null : Root.Local.IsReplaced,
    });

    private void OnRole(GroupId group, ReplicaRole role)
    {
        _roles[group] = role;
        if (role is ReplicaRole.OutOfService)
            Root?.Local.NoteFailed(group);
    }

    private GroupSettings Declare(GroupSettings group) => _declared.GetOrAdd(group.Id, new DeclaredGroup(group)).Follow(Root?.Local.Copy);

    private GroupHandle ApplicationClientOf(GroupId group) =>
        _declared.TryGetValue(group.Name, out var declared) && declared.Id == group ? HandleOf(() => declared.Id) : ClientOf(group);
}
