using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>The replicated groups of a node, for applications.</summary>
internal sealed class ReplicationHandle : IReplication
{
    private readonly ConcurrentDictionary<GroupId, GroupHandle> _groups = [];
    private readonly ConcurrentDictionary<GroupId, GroupHandle> _shards = [];       // groups of keyspaces
    private readonly ConcurrentDictionary<string, IKeyspace> _keyspaces = [];
    private readonly ReplicationEnvironment _environment;
    private readonly IActorRef _node;

    private ReplicationHandle(ReplicationEnvironment environment, IActorRef node)
    {
        Node = environment.Node;
        _environment = environment;
        _node = node;
    }

    public NodeId Node { get; }

    /// <summary>The present modes of the groups that were changed, as far as this node knows.</summary>
    public required IReadOnlyDictionary<GroupId, GroupMode> ChangedModes { get; init; }

    public IReadOnlyCollection<GroupId> Groups => [.. _groups.Keys.Where(id => !ReservedGroups.Contains(id)).Order()];

    /// <summary>Starts the node's actor in <paramref name="system"/>, and returns its handle and reference.</summary>
    public static (ReplicationHandle Handle, IActorRef Node) Start(
        ActorSystem system, ReplicationEnvironment environment, IReadOnlyList<GroupSettings> groups, ClientSettings settings)
    {
        var modes = new ConcurrentDictionary<GroupId, GroupMode>();
        var node = system.ActorOf(ReplicationNode.Props(environment with { ModeFound = (group, mode) => modes[group] = mode }, groups, settings), ReplicationNode.Name);
        var handle = new ReplicationHandle(environment, node) { ChangedModes = modes };
        foreach (var group in groups)
            handle._groups[group.Id] = GroupOf(node, group.Id, environment.Memory);
        return (handle, node);
    }

    public IReadOnlyCollection<string> Keyspaces => [.. _keyspaces.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Starts another group on this node.</summary>
    public void Add(GroupSettings group) => Add(group, _groups);

    /// <summary>Starts a group that holds a shard. It can be found by its name, but is not among <see cref="Groups"/>.</summary>
    public void AddShard(GroupSettings group) => Add(group, _shards);

    public void AddKeyspace(IKeyspace keyspace) => _keyspaces[keyspace.Name] = keyspace;

    private void Add(GroupSettings group, ConcurrentDictionary<GroupId, GroupHandle> to)
    {
        _node.Tell(new StartGroup(group.Validated()), ActorRefs.NoSender);
        to.TryAdd(group.Id, GroupOf(_node, group.Id, _environment.Memory));
    }

    /// <summary>The handle of a group on the node whose actor is <paramref name="node"/>.</summary>
    public static GroupHandle GroupOf(IActorRef node, GroupId group, Storage.MemoryBudget? memory = null) => new(
        group,
        message => node.Tell(new ForClient(group, message), ActorRefs.NoSender),
        message => node.Tell(new ForReplica(group, message), ActorRefs.NoSender))
    {
        WatchBytes = memory?.ShareOf(groups: 1).History ?? long.MaxValue,       // a watch that resumes gets a whole history at once
    };

    public IReplicatedGroup Group(GroupId id) => Find(id);

    public IKeyspace Keyspace(string name) => _keyspaces.TryGetValue(name, out var keyspace) ? keyspace
        : throw new KeyNotFoundException($"no keyspace '{name}' is known on {Node}. {(_keyspaces.IsEmpty ? "Its configuration has none" : $"It knows: {string.Join(", ", Keyspaces)}")}");

    public async Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout)
    {
        var perGroup = await Task.WhenAll(Groups.Concat(_shards.Keys).Select(id => StatusAsync(id, timeout))).ConfigureAwait(false);
        return [.. perGroup.SelectMany(s => s)];
    }

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId id, TimeSpan timeout) => Find(id).StatusAsync(timeout);

    public Task<string> TransferAsync(GroupId id, NodeId target, TimeSpan timeout) => Find(id).TransferAsync(target, timeout);

    public Task<string> JoinAsync(GroupId id, NodeId node, TimeSpan timeout) => Find(id).ChangeMembersAsync(node, join: true, timeout);

    public Task<string> RemoveAsync(GroupId id, NodeId node, TimeSpan timeout) => Find(id).ChangeMembersAsync(node, join: false, timeout);

    public Task<string> ChangeAsync(GroupId id, ModeChange change, TimeSpan timeout) => ReservedGroups.Contains(id) || _shards.ContainsKey(id)
        ? Task.FromResult($"group '{id}' belongs to a keyspace or to the cluster itself, and keeps its protocol")
        : Find(id).ChangeModeAsync(change ?? throw new ArgumentNullException(nameof(change)), timeout);

    public Task<BackupInfo> BackupAsync(GroupId id, Stream to, CancellationToken cancellation) => Find(id).Operations.BackupAsync(to, cancellation);

    public Task<BackupInfo> RestoreAsync(GroupId id, Stream from, CancellationToken cancellation) => Find(id).Operations.RestoreAsync(from, cancellation);

    public Task<GroupCheck> CheckAsync(GroupId id, TimeSpan timeout, CancellationToken cancellation) => Find(id).Operations.CheckAsync(timeout, cancellation);

    public Task<PurgeResult> PurgeAsync(TimeSpan timeout, CancellationToken cancellation) =>
        new Purge(_environment.Nodes, timeout, cancellation)
            .RunAsync(_groups.Values.Concat(_shards.Values).Where(group => ReservedGroups.HasUserData(group.Id)));

    public Task<string> AcceptLossAsync(GroupId id, LogPosition last) => Find(id).Operations.AcceptLossAsync(last);

    private GroupHandle Find(GroupId id) => _groups.TryGetValue(id, out var group) || _shards.TryGetValue(id, out group) ? group : throw new KeyNotFoundException($"no group '{id}' is known on {Node}. It knows: {string.Join(", ", Groups)}");
}
