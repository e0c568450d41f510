using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Replication;

/// <summary>The replicated groups of a node, for applications.</summary>
/// <param name="node">This node; none for a client outside the cluster.</param>
/// <param name="nodes">All nodes.</param>
internal sealed class ReplicationHandle(NodeId node, Func<IReadOnlyList<NodeId>> nodes) : IReplication
{
    private readonly ConcurrentDictionary<GroupId, GroupHandle> _groups = [];
    private readonly ConcurrentDictionary<GroupId, GroupHandle> _shards = [];       // groups of keyspaces
    private readonly ConcurrentDictionary<string, IKeyspace> _keyspaces = [];

    public NodeId Node => node;

    /// <summary>On a client node, makes the client of a group that is asked for. The cluster may not be reachable yet.</summary>
    public Func<GroupId, GroupHandle>? OpenGroup { get; set; }

    /// <summary>As <see cref="OpenGroup"/>, for a keyspace.</summary>
    public Func<string, IKeyspace>? OpenKeyspace { get; set; }

    /// <summary>Finds the keys of a group or keyspace that is a key-value map; null for any other name.</summary>
    public Func<string, IReplicatedGroup?> FindKeys { get; set; } = _ => null;

    /// <summary>Adds the groups to a purge that this node does not know.</summary>
    public Func<PurgeScope, Task<PurgeScope>> CompletePurge { get; set; } = Task.FromResult;

    public PurgeWrapper WrapPurge { get; set; } = (purge, _) => purge([]);

    public IReadOnlyCollection<GroupId> Groups => [.. _groups.Keys.Where(id => !ReservedGroups.Contains(id)).Order()];

    /// <summary>The groups with the shards and the reserved ones.</summary>
    public IReadOnlyList<GroupHandle> All => [.. _groups.Values.Concat(_shards.Values).OrderBy(group => group.Id)];

    public IReadOnlyCollection<string> Keyspaces => [.. _keyspaces.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Makes a group known. A shard can be found by its name, but is not among <see cref="Groups"/>.</summary>
    public GroupHandle Add(GroupHandle group, bool isShard) => (isShard ? _shards : _groups).GetOrAdd(group.Id, group);

    public bool IsShard(GroupId id) => _shards.ContainsKey(id);

    public bool Has(GroupId name) => _groups.ContainsKey(name) || _shards.ContainsKey(name);

    public void AddKeyspace(IKeyspace keyspace) => _keyspaces[keyspace.Name] = keyspace;

    public void Remove(GroupId name) => (IsShard(name) ? _shards : _groups).TryRemove(name, out _);

    public void RemoveKeyspace(string name) => _keyspaces.TryRemove(name, out _);

    public IKeyspace? FindKeyspace(string name) => _keyspaces.GetValueOrDefault(name);

    public IReplicatedGroup Group(GroupId id) => Find(id);

    public IKeyspace Keyspace(string name) => _keyspaces.TryGetValue(name, out var keyspace) ? keyspace
        : OpenKeyspace is { } open ? _keyspaces.GetOrAdd(Name.Checked(name, "keyspace name"), open)
        : throw new KeyNotFoundException($"no keyspace '{name}' is known on {Node}. {(_keyspaces.IsEmpty ? "Its configuration has none" : $"It knows: {string.Join(", ", Keyspaces)}")}");

    public KeyValueClient KeyValue(string name)
    {
        if (FindKeys(name) is { } keys)
            return new KeyValueClient(keys);
        var maps = Groups.Select(group => group.Value).Concat(Keyspaces).Where(other => FindKeys(other) is not null).DefaultIfEmpty("none");
        throw new KeyNotFoundException(
            $"no group or keyspace '{name}' with the state machine key-value is known on {Node}. It knows: {string.Join(", ", maps)}");
    }

    public async Task<IReadOnlyList<ReplicaStatus>> StatusAsync(TimeSpan timeout)
    {
        var groups = _groups.Values.Where(group => !ReservedGroups.Contains(group.Id)).OrderBy(group => group.Id)
            .Concat(_shards.Values.OrderBy(shard => shard.Id));
        var perGroup = await Task.WhenAll(groups.Select(group => group.StatusAsync(timeout))).ConfigureAwait(false);
        return [.. perGroup.SelectMany(s => s)];
    }

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId id, TimeSpan timeout) => Find(id).StatusAsync(timeout);

    public Task<string> TransferAsync(GroupId id, NodeId target, TimeSpan timeout) =>
        ReasonAsync(Find(id).Operator.HandOverAsync(target, timeout, default));

    public Task<string> JoinAsync(GroupId id, NodeId node, TimeSpan timeout) =>
        ReasonAsync(Find(id).Operator.ChangeMembersAsync(node, join: true, timeout, default));

    public Task<string> RemoveAsync(GroupId id, NodeId node, TimeSpan timeout) =>
        ReasonAsync(Find(id).Operator.ChangeMembersAsync(node, join: false, timeout, default));

    public Task<string> ChangeAsync(GroupId id, ModeChange change, TimeSpan timeout) =>
        ReasonAsync(ChangeAsync(id, change, timeout, default));

    public Task ChangeAsync(GroupId id, ModeChange change, TimeSpan timeout, CancellationToken cancellation) =>
        ReservedGroups.Contains(id) || IsShard(id)
            ? Task.FromException(GroupOperator.Refused(
                $"group '{id}' belongs to a keyspace or to the cluster itself, and keeps its protocol"))
            : Find(id).Operator.ChangeModeAsync(change ?? throw new ArgumentNullException(nameof(change)), timeout, cancellation);

    public Task<BackupInfo> BackupAsync(GroupId id, Stream to, CancellationToken cancellation) => Find(id).Operations.BackupAsync(to, cancellation);

    public Task<BackupInfo> RestoreAsync(GroupId id, Stream from, CancellationToken cancellation) => Find(id).Operations.RestoreAsync(from, cancellation);

    public Task<GroupCheck> CheckAsync(GroupId id, TimeSpan timeout, CancellationToken cancellation) => Find(id).Operations.CheckAsync(timeout, cancellation);

    public async Task<PurgeResult> PurgeAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        if (OpenGroup is not null)
            throw GroupOperator.Refused("a client node does not know all groups: purge on a node with a disk");
        return await WrapPurge(CleanAsync, cancellation).ConfigureAwait(false);

        async Task<PurgeResult> CleanAsync(IReadOnlyList<string> unconfirmed)
        {
            var scope = await PurgeScopeAsync(cancellation).ConfigureAwait(false);
            scope = scope with { Obstacles = [.. scope.Obstacles, .. unconfirmed] };
            return await NewPurge(timeout, cancellation).RunAsync(scope).ConfigureAwait(false);
        }
    }

    public Purge NewPurge(TimeSpan timeout, CancellationToken cancellation) => new(nodes(), timeout, cancellation);

    public Task<PurgeScope> PurgeScopeAsync(CancellationToken cancellation) =>
        CompletePurge(new PurgeScope([.. All.Where(group => ReservedGroups.HasUserData(group.Id))], [])).WaitAsync(cancellation);

    public Task<string> AcceptLossAsync(GroupId id, LogPosition last) =>
        ReasonAsync(Find(id).Operator.AcceptLossAsync(Node, last, default));

    /// <exception cref="KeyNotFoundException">No such group is known.</exception>
    public GroupHandle Find(GroupId id) => _groups.TryGetValue(id.Name, out var group) || _shards.TryGetValue(id, out group)
        ? group
        : OpenGroup is { } open ? _groups.GetOrAdd(id.Name, open)
        : throw new KeyNotFoundException($"no group '{id}' is known on {Node}. It knows: {string.Join(", ", Groups)}");

    /// <summary>An empty text when the operation succeeds, or else the reason.</summary>
    private static async Task<string> ReasonAsync(Task operation)
    {
        try
        {
            await operation.ConfigureAwait(false);
            return "";
        }
        catch (OperationFailedException e)
        {
            return e.Message;
        }
    }
}

/// <summary>Lists of a node that a deletion may change at any moment.</summary>
internal static class ReplicationLists
{
    /// <summary>The keyspaces, by name. One that is deleted meanwhile is left out.</summary>
    public static IEnumerable<IKeyspace> AllKeyspaces(this IReplication replication) => replication.Keyspaces
        .Select(name => replication is ReplicationHandle own ? own.FindKeyspace(name) : replication.Keyspace(name)).OfType<IKeyspace>();
}
