using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>A keyspace on a client node. Only its map says where a key belongs, so each request first waits for the map.</summary>
internal sealed class LateKeyspace : IKeyspace
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(200);

    private readonly ClientNode _owner;
    private readonly TimeSpan _timeout;
    private readonly Action _open;
    private volatile Keyspace? _opened;
    private volatile string _failure = $"group '{ShardMaps.Group}' does not answer";

    public LateKeyspace(string name, ClientNode owner, TimeSpan timeout)
    {
        (Name, _owner, _timeout) = (name, owner, timeout);
        Keys = new Part(this, () => Present?.Keys);
        _open = owner.Node.Jobs.OnDemand($"open keyspace {name}", OpenAsync);
        _open();
    }

    public string Name { get; }

    public IReadOnlyList<GroupId> Shards => Present?.Shards ?? [];

    public IReplicatedGroup Keys { get; }

    /// <summary>As <see cref="Keys"/>, unless the cluster has a group with this name.</summary>
    public IReplicatedGroup KeysOrGroup => new Part(this, () => _owner.FindGroup(Name) ?? Listed()?.Keys, "no group has this name, and ");

    // The name may have been deleted and used again.
    private Keyspace? Present =>
        _opened is { } keyspace && !(_owner.View.Copy.DefinitionOf(Name, isKeyspace: true)?.Generation > keyspace.Map!.Generation)
            ? keyspace
            : null;

    private IEnumerable<RegionWait> RegionWaits => _owner.RegionWaits.Where(wait => wait.Keyspace == Name);

    private TimeProvider Time => _owner.Node.Time;

    public IReplicatedGroup Of(ReadOnlyMemory<byte> key)
    {
        if (Present is { } present)
            return present.Of(key);
        var kept = key.ToArray();
        return new Part(this, () => Present?.Of(kept));
    }

    public async Task<string> PositionAsync(ReadOnlyMemory<byte> prefix, CancellationToken cancellation = default) =>
        await (await OpenedAsync(null, cancellation).ConfigureAwait(false)).PositionAsync(prefix, cancellation).ConfigureAwait(false);

    public IAsyncEnumerable<KeyspaceChange> WatchAsync(
        ReadOnlyMemory<byte> prefix, string? after = null, CancellationToken cancellation = default) =>
        WatchAsync(() => Present, (keyspace, stop) => keyspace.WatchAsync(prefix, after, stop), cancellation);

    public async Task<ShardKeyPage> ListShardKeysAsync(
        string? from = null, int limit = Paging.DefaultLimit, CancellationToken cancellation = default)
    {
        var keyspace = await OpenedAsync(null, cancellation).ConfigureAwait(false);
        return await keyspace.ListShardKeysAsync(from, limit, cancellation).ConfigureAwait(false);
    }

    public async Task SplitAsync(GroupId shard, CancellationToken cancellation = default) =>
        await (await OpenedAsync(null, cancellation).ConfigureAwait(false)).SplitAsync(shard, cancellation).ConfigureAwait(false);

    public async Task MergeAsync(GroupId shard, CancellationToken cancellation = default) =>
        await (await OpenedAsync(null, cancellation).ConfigureAwait(false)).MergeAsync(shard, cancellation).ConfigureAwait(false);

    /// <exception cref="OperationFailedException">The map has not come in time.</exception>
    public ValueTask<Keyspace> OpenedAsync(TimeSpan? limit, CancellationToken cancellation) =>
        FoundAsync(() => Present, limit, cancellation);

    // The health check looks at the keyspaces that the node lists.
    private Keyspace? Listed()
    {
        if (Present is not null && _owner.Node.Replication.FindKeyspace(Name) is null)
            _owner.Node.Replication.AddKeyspace(this);
        return Present;
    }

    private async ValueTask<T> FoundAsync<T>(Func<T?> find, TimeSpan? limit, CancellationToken cancellation)
    {
        for (var start = Time.GetTimestamp(); ; await Task.Delay(Pause, Time, cancellation).ConfigureAwait(false))
        {
            if (find() is { } found)
                return found;
            _open();
            if (Time.GetElapsedTime(start) >= (limit ?? _timeout))
                throw new OperationFailedException(Outcome.Unavailable, WhyClosed(_owner.View));
        }
    }

    private string WhyClosed(ClientView view) =>
        view.Up.Count == 0 ? view.Trouble
        : view.WhyNoGroups.Length > 0 ? view.WhyNoGroups
        : RegionWaits.FirstOrDefault()?.Line ?? WhyNoMap(view);

    private string WhyNoMap(ClientView view) => view.HoldersOf(ShardMaps.Group) is [] ? $"the cluster has no keyspace '{Name}'" : _failure;

    private async Task OpenAsync(CancellationToken stop)
    {
        try
        {
            var next = await _owner.Node.ConnectToKeyspaceAsync(Name, ReadMode.Stale).ConfigureAwait(false);
            next.WhyRegionWaits = home => RegionWaits.FirstOrDefault(wait => wait.Home == home)?.Line;
            (Present is null ? Interlocked.Exchange(ref _opened, next) : next)?.End();
        }
        catch (OperationFailedException e)
        {
            _failure = e.Message;
            await Task.Delay(PauseAfterFailure, Time, stop).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<T> WatchAsync<TSource, T>(
        Func<TSource?> find, Func<TSource, CancellationToken, IAsyncEnumerable<T>> watch,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var source = await FoundAsync(find, null, cancellation).ConfigureAwait(false);
        await foreach (var change in watch(source, cancellation).ConfigureAwait(false))
            yield return change;
    }

    /// <summary>All keys of the keyspace, or those of one shard key.</summary>
    /// <param name="preface">Begins the error when the cluster answers, but lacks the keyspace.</param>
    private sealed class Part(LateKeyspace late, Func<IReplicatedGroup?> find, string preface = "") : IReplicatedGroup, IHasShardKeys
    {
        public GroupId Id => new(late.Name);

        public byte[] ShardKeyOf(ReadOnlySpan<byte> key) => late._opened is { } opened ? new KeyspaceKeys(opened).ShardKeyOf(key) : [];

        public Task<GroupReply> TrySubmitAsync(
            ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) =>
            SendAsync(timeout, (group, left) => group.TrySubmitAsync(command, token, left));

        public Task<GroupReply> TryQueryAsync(
            ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
            SendAsync(timeout, (group, left) => group.TryQueryAsync(query, mode, left));

        public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
            late.WatchAsync(find, (group, stop) => group.WatchAsync(prefix, after, stop), cancellation);

        public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(
            ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) =>
            late.WatchAsync(find, (group, stop) => group.WatchWithPositionsAsync(prefix, after, stop), cancellation);

        private Task<GroupReply> SendAsync(TimeSpan? limit, Func<IReplicatedGroup, TimeSpan?, Task<GroupReply>> send) =>
            find() is { } group ? send(group, limit) : SendLaterAsync(limit ?? late._timeout, send);

        private async Task<GroupReply> SendLaterAsync(TimeSpan limit, Func<IReplicatedGroup, TimeSpan?, Task<GroupReply>> send)
        {
            var start = late.Time.GetTimestamp();
            IReplicatedGroup group;
            try
            {
                group = await late.FoundAsync(find, limit, default).ConfigureAwait(false);
            }
            catch (OperationFailedException e)
            {
                return new GroupReply(e.Outcome, default, 0, default, late._owner.View.Up is [] ? e.Message : preface + e.Message);
            }

            return await send(group, limit - late.Time.GetElapsedTime(start)).ConfigureAwait(false);
        }
    }
}
