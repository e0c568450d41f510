using System.Collections.Concurrent;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>Copies of the keys that are read here and stored in another region. They answer <see cref="ReadMode.Near"/> at once, and say how old they may be.</summary>
/// <remarks>
/// A watch of the keyspace replaces a copy when its key changes. Once a second, this node asks the shards how far they are. When the watch has come as far, every copy is as fresh as the moment of the
/// question. So the clocks of the regions do not matter.
/// </remarks>
/// <param name="keyspace">The keyspace.</param>
/// <param name="prefix">The beginning of the keys that are stored in the other region.</param>
internal sealed class NearCopies(Keyspace keyspace, ReadOnlyMemory<byte> prefix = default)
{
    /// <summary>An older copy answers only if the shard does not.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(5);

    private const int MostCopies = 100_000;

    private static readonly TimeSpan ConfirmInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<byte[], long> _readAt = new(BytesComparer.Instance);      // when each key was read last, also after its copy was removed
    private readonly ReadGaps _gaps = new(keyspace.Order.HasHomes ? 2 : 1);
    private readonly SharedFetches _fetches = new(keyspace.Time);
    private int _isBusy;
    private volatile Copies? _copies;       // null while no changes reach them
    private long _refetchAfter;             // a shard that did not answer is not asked again before

    private TimeProvider Time => keyspace.Time;

    private PlaceRange Range => keyspace.Order.RangeOf(prefix.Span);

    /// <summary>Answers a read of <paramref name="key"/>, from the copy if there is one.</summary>
    /// <param name="key">The key.</param>
    /// <param name="fetch">Reads the key where it is stored, within a time-out.</param>
    /// <param name="timeout">The time-out of the request; null for the usual one.</param>
    public async Task<GroupReply> GetAsync(byte[] key, Func<TimeSpan?, Task<GroupReply>> fetch, TimeSpan? timeout)
    {
        if (Interlocked.Exchange(ref _isBusy, 1) == 0)
            keyspace.Jobs.Start($"follow the near copies of {keyspace.Name}", FollowAsync);
        if (_copies is not { } copies)
            return await _fetches.GetAsync(key, timeout, () => fetch(timeout)).ConfigureAwait(false);
        Note(key, Time.GetTimestamp());
        var confirmed = Volatile.Read(ref copies.ConfirmedAt);          // before the copy is read, because both may change meanwhile
        var copy = copies.Keys.GetOrAdd(key, _ => new Copy());          // before the fetch, so that a change that comes meanwhile is not lost
        var old = copy.Value;
        if (old is not null && (Time.GetElapsedTime(confirmed) <= MaxAge || Time.GetTimestamp() < Volatile.Read(ref _refetchAfter)))
            return Answer(old.Value, confirmed);
        var fetched = await FetchAsync(key, copy, fetch, old is null || timeout < ConfirmInterval ? timeout : ConfirmInterval).ConfigureAwait(false);
        return fetched.Outcome is not Outcome.Ok && old is not null ? Answer(old.Value, confirmed) : fetched;
    }

    // Only the reader that begins a fetch stores the answer. An earlier fetch may lack a change that came before the copy existed.
    private Task<GroupReply> FetchAsync(byte[] key, Copy copy, Func<TimeSpan?, Task<GroupReply>> fetch, TimeSpan? timeout) => _fetches.GetAsync(key, timeout, async () =>
    {
        var fetched = await fetch(timeout).ConfigureAwait(false);
        if (fetched.Outcome is Outcome.Ok)
            copy.Put(fetched.Payload, fetched.Index);
        else
            Volatile.Write(ref _refetchAfter, Time.GetTimestamp() + Time.TimestampFrequency);
        return fetched;
    });

    private GroupReply Answer((ReadOnlyMemory<byte> Payload, long Index) copy, long confirmed) => new(Outcome.Ok, copy.Payload, copy.Index, Time.GetElapsedTime(confirmed), "");

    private void Note(byte[] key, long now)
    {
        if (_readAt.TryGetValue(key, out var last))
            _gaps.Note(key, Time.GetElapsedTime(last, now));
        _readAt[key] = now;
    }

    /// <summary>Follows the changes until there are no copies any more, or until changes are missed. The next read then begins again.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var confirming = Task.CompletedTask;
        try
        {
            var asked = Time.GetTimestamp();
            var watch = new RangeWatch(keyspace, Range, default, await new KeyspaceWatch(keyspace, prefix).PresentAsync(end.Token).ConfigureAwait(false));
            var copies = new Copies { ConfirmedAt = asked };
            _copies = copies;
            confirming = ConfirmAsync(copies, watch, end);
            await foreach (var change in watch.RunAsync(end.Token).ConfigureAwait(false))
            {
                if (!change.IsPosition && copies.Keys.TryGetValue(change.Key[keyspace.Order.LengthIn(change.Key.Span)..].ToArray(), out var copy))
                    copy.Put(KeyValueCodec.ReplyOf(change), change.Index);
            }
        }
        catch (Exception e) when (e is CompactedException or OperationFailedException or OperationCanceledException)
        {
            // The copies may have missed changes, or there are none.
        }
        finally
        {
            _copies = null;
            end.Cancel();
            await confirming.ConfigureAwait(false);
            await Task.Delay(ConfirmInterval, Time, stop).ConfigureAwait(false);
            Volatile.Write(ref _isBusy, 0);
        }
    }

    private async Task ConfirmAsync(Copies copies, RangeWatch watch, CancellationTokenSource end)
    {
        for (var begun = Time.GetTimestamp(); !end.IsCancellationRequested; await Task.Delay(ConfirmInterval, Time).ConfigureAwait(false))
        {
            try
            {
                var asked = Time.GetTimestamp();
                var present = await AskAsync(end.Token).ConfigureAwait(false);
                while (present is not null && !watch.Handled.IsAt(present) && watch.Handled.Version <= present.Version && Time.GetElapsedTime(asked) < MaxAge)
                    await Task.Delay(Step, Time).ConfigureAwait(false);
                if (present is not null && watch.Handled.IsAt(present))
                    Volatile.Write(ref copies.ConfirmedAt, asked);
            }
            catch (Exception e) when (e is OperationFailedException or OperationCanceledException)
            {
                // The shards do not answer now, so the copies become older.
            }

            RemoveUnread(copies);
            if (copies.Keys.IsEmpty && Time.GetElapsedTime(begun) > ReadGaps.Shortest)
                end.Cancel();
        }
    }

    /// <summary>How far the shards are. Null when this node's map is old: there may be changes in a shard that the watch does not follow yet.</summary>
    private async Task<WatchPosition?> AskAsync(CancellationToken end)
    {
        var map = (await keyspace.OpenedAsync(keyspace.Timeout, end).ConfigureAwait(false)).Map;
        var shards = await Task.WhenAll(map.Shards.Index().Select(async shard => map.RangeOf(shard.Index) is var range && range.Overlaps(Range)
            ? await RangeRead.OwnerAsync(keyspace.Group(shard.Item.Group)).ConfigureAwait(false) is var (owner, index) && range.Equals(owner.Served) ? index : -1
            : 0)).ConfigureAwait(false);
        if (!shards.Contains(-1))
            return new WatchPosition(map.Version, [.. shards.Select(index => new ShardProgress(index))]);
        keyspace.Refresh();
        return null;
    }

    private void RemoveUnread(Copies copies)
    {
        // Readers add keys meanwhile, and only the dictionary's own ToArray copies it safely.
        foreach (var (key, _) in _readAt.Count > MostCopies ? _readAt.ToArray().OrderBy(read => read.Value).SkipLast(MostCopies) : [])
            _readAt.TryRemove(key, out _);
        foreach (var (key, _) in copies.Keys)
        {
            if (!_readAt.TryGetValue(key, out var at) || Time.GetElapsedTime(at) > _gaps.KeepFor(key))
                copies.Keys.TryRemove(key, out _);
        }
    }

    /// <summary>The copies that one watch keeps up to date.</summary>
    private sealed class Copies
    {
        /// <summary>All copies were up to date at this time.</summary>
        public long ConfirmedAt;

        public ConcurrentDictionary<byte[], Copy> Keys { get; } = new(BytesComparer.Instance);
    }

    /// <summary>One key. A fetch and a change may come in any order; the later revision counts.</summary>
    private sealed class Copy
    {
        private readonly Lock _lock = new();
        private (ReadOnlyMemory<byte> Payload, long Index)? _value;

        public (ReadOnlyMemory<byte> Payload, long Index)? Value
        {
            get
            {
                lock (_lock)
                    return _value;
            }
        }

        public void Put(ReadOnlyMemory<byte> payload, long index)
        {
            lock (_lock)
            {
                if (_value is null || index > _value.Value.Index)
                    _value = (payload, index);
            }
        }
    }
}
