using System.Collections.Concurrent;
using Actors.Balancing;
using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>What a <see cref="DiskNode"/> and a <see cref="DisklessNode"/> share: jobs, and the clients of groups and keyspaces.</summary>
internal abstract class ClusterNode : ILocalGroups
{
    protected readonly NodeParts _parts;
    protected readonly Action<object> _send;
    protected readonly ConcurrentDictionary<GroupId, GroupSettings> _settings = [];      // by name
    protected readonly ConcurrentDictionary<GroupId, GroupDescriptor> _descriptors = [];

    private readonly Dictionary<GroupId, IActorRef> _nearHolders = [];
    private volatile IReadOnlyList<ShardBalancer> _balancers = [];

    protected ClusterNode(NodeParts parts)
    {
        _parts = parts;
        Jobs = new Jobs(parts.Time, parts.Log);
        Replication = new ReplicationHandle(parts.Node, () => Nodes) { FindKeys = KeysOf };
        Admin = new ClusterAdmin(this);
        _send = parts.Between(Deliver);
    }

    public NodeId Id => _parts.Node;

    /// <summary>The present nodes.</summary>
    public abstract IReadOnlyList<NodeId> Nodes { get; }

    /// <summary>Null without <see cref="NodeParts.Cluster"/>.</summary>
    public virtual ClusterRoot? Root => null;

    public Examination Examination => new(this, Root?.Metadata, Root?.Decommissions);

    public RegionSurvey Regions => new(Balancers, Metadata, answers: []);

    /// <summary>Empty on a node without a disk.</summary>
    public string ClusterName => _parts.Disk?.Cluster ?? "";

    public TimeProvider Time => _parts.Time;

    public Jobs Jobs { get; }

    public ReplicationHandle Replication { get; }

    public IClusterAdmin Admin { get; }

    /// <summary>Null before <see cref="DiskNode.StartBroadcast"/>.</summary>
    public virtual IBroadcast? Broadcast => null;

    /// <summary>Null where nothing bounds the memory, as in a simulation.</summary>
    public abstract MemoryBudget? Memory { get; }

    /// <summary>One for each keyspace of <see cref="AddKeyspace"/>.</summary>
    public IReadOnlyList<ShardBalancer> Balancers => _balancers;

    /// <summary>Null before the first <see cref="AddKeyspace"/>.</summary>
    public ShardPlacer? ShardPlacer { get; private set; }

    /// <summary>The operator's wishes for all keyspaces.</summary>
    public BalanceSwitch Balance => new(new ClusterTable(Connect(ShardMaps.Group)));

    /// <summary>The client of a group that this node has, or that a node without replicas knows only by its name.</summary>
    public abstract GroupHandle Connect(GroupId group);

    /// <summary>This node's copy of the metadata group. It is empty in a cluster without that group.</summary>
    public abstract RootCopy Metadata { get; }

    /// <summary>The client of any group, also of one that is not in the settings of this node.</summary>
    public GroupHandle ClientOf(GroupId group) => HandleOf(() => group);

    public SeparateClient SeparateClientOf(GroupId group, string use, ClientSettings settings) =>
        new(group, use, settings, _parts, () => NodesFor(group));

    /// <summary>The settings of a group, with its present mode as far as this node knows it. Null for an unknown group.</summary>
    public virtual GroupSettings? SettingsOf(GroupId group) => _settings.GetValueOrDefault(group.Name);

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
        keyspace.WhyRegionWaits = balancer.WhyRegionWaits;
        RepeatAsLeader(ShardMaps.Group, $"look for hand-overs in {settings.Name}", settings.Pace.HandOver, _ =>
        {
            balancer.HandOver();
            return Task.CompletedTask;
        }, jobs: jobs);
        return keyspace;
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
            if (_parts.Leads(Leads(group)))
                return work(stop);
            rest?.Invoke();
            return Task.CompletedTask;
        });

    /// <summary>Passes a message to the actors of this node's groups.</summary>
    protected abstract void Deliver(object message);

    protected abstract GroupHandle Start(GroupSettings group, bool isShard);

    /// <summary>Only a belief: another node may lead by now.</summary>
    public virtual bool Leads(GroupId group) => false;

    protected virtual NodesChanged NodesFor(GroupId group)
    {
        List<NodeId> nodes = [.. (Root?.Local.HoldersOf(group) ?? []).Union(Nodes).DefaultIfEmpty(_parts.Node)];
        return new NodesChanged(nodes, nodes);
    }

    protected void DropKeyspaces(ClusterRoot root, RootCopy copy)
    {
        var ended = _balancers.Where(balancer => copy.IsDeleted(balancer.Settings.FirstShard)).ToList();
        _balancers = [.. _balancers.Except(ended)];
        foreach (var keyspace in ended.Select(balancer => balancer.Keyspace))
        {
            Replication.RemoveKeyspace(keyspace.Name);
            root.Greeter.RemoveKeyspace(keyspace.Name);
            keyspace.End();
            if (!_nearHolders.Remove(keyspace.Id, out var holders))
                continue;
            _send(new ServeRequests(keyspace.Id, ActorRefs.Nobody));
            holders.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        }
    }

    protected GroupHandle HandleOf(Func<GroupId> group) =>
        new(group().Name, message => _send(new ForClient(group(), message)), message => _send(new ForReplica(group(), message)))
        {
            Time = Time,
            Continuations = _parts.Continuations,
            Ended = _parts.Ended,
            WatchBytes = Memory?.ShareOf(groups: 1).History ?? long.MaxValue,     // a watch that resumes gets a whole history
        };

    protected Keyspace KeyspaceOf(string name, PlaceOrder order, int generation, KeyspaceSettings? settings) =>
        new(name, order, ClientOf, _parts.Client.RequestTimeout)
        {
            Settings = settings,
            Time = Time,
            Table = new ShardMapTable(Connect(ShardMaps.Group), name, generation),
            Jobs = Jobs.Part(),
        };

    private ShardPlacer StartShardPlacer(ShardPace pace)
    {
        var placer = new ShardPlacer(() => _balancers, new Placer(ClientOf, Time, _parts.Log), Balance, Root?.ShardNodes, Time);
        RepeatAsLeader(ShardMaps.Group, "place the shards", pace.Balance, placer.PlaceAsync, placer.Rest);
        return placer;
    }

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
