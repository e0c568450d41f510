using System.Runtime.CompilerServices;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Sharding;

/// <summary>A watch of the keys with a prefix, which may be in several shards.</summary>
internal sealed class KeyspaceWatch(Keyspace keyspace, ReadOnlyMemory<byte> prefix)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private PlaceRange Range => keyspace.Order.RangeOf(prefix.Span);

    public async IAsyncEnumerable<KeyspaceChange> RunAsync(string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var start = after is null ? await PresentAsync(cancellation).ConfigureAwait(false) : WatchPosition.Parse(after, keyspace.Name);
        await AwaitMapAsync(start.Version, cancellation).ConfigureAwait(false);
        var watch = new RangeWatch(keyspace, Range, prefix, start);
        await foreach (var change in watch.RunAsync(cancellation).ConfigureAwait(false))
        {
            if (change.IsPosition)
                yield return new KeyspaceChange(new KeyValueChange(default, false, change.Index, default) { IsPosition = true }, watch.Position.Write(keyspace.Name));
            else
                yield return new KeyspaceChange(KeyValueCodec.ReadChange(
                    change with { Key = change.Key[keyspace.Order.LengthIn(change.Key.Span)..] }), watch.Position.Write(keyspace.Name));
        }
    }

    /// <summary>The present position. Shards that have no keys with the prefix are at 0.</summary>
    /// <exception cref="OperationFailedException">The shards or their map did not answer in time.</exception>
    public async Task<WatchPosition> PresentAsync(CancellationToken cancellation)
    {
        for (var start = keyspace.Time.GetTimestamp(); ; await Task.Delay(Pause, keyspace.Time, CancellationToken.None).ConfigureAwait(false))
        {
            var map = (await keyspace.OpenedAsync(keyspace.Timeout, cancellation).ConfigureAwait(false)).Map;
            var shards = await Task.WhenAll(map.Shards.Index().Select(
                async shard => map.RangeOf(shard.Index).Overlaps(Range) ? await RangeRead.OwnerAsync(keyspace.Group(shard.Item.Group)).ConfigureAwait(false) : (null, 0L))).ConfigureAwait(false);
            if (shards.All(shard => shard.Owner is null || shard.Owner.Decided <= map.Version))
                return new WatchPosition(map.Version, [.. shards.Select(shard => new ShardProgress(shard.Index))]);
            if (keyspace.Time.GetElapsedTime(start) > keyspace.Timeout)
                throw MapIsLate();
            keyspace.Refresh();     // ranges have moved, and the positions of their groups may be from before and after that
        }
    }

    /// <summary>A position may come from a node with a later map. In an earlier map, its revisions would belong to other shards.</summary>
    /// <exception cref="CompactedException">The keyspace has no such map yet.</exception>
    private async Task AwaitMapAsync(long version, CancellationToken cancellation)
    {
        if ((await keyspace.OpenedAsync(keyspace.Timeout, cancellation).ConfigureAwait(false)).Map.Version >= version)
            return;
        var present = await keyspace.Table!.ReadAsync().WaitAsync(cancellation).ConfigureAwait(false);
        if (present.Version < version)
            throw CompactedException.AheadOfMap(keyspace.Name, version, present.Version);
        var start = keyspace.Time.GetTimestamp();
        while (keyspace.Map!.Version < version)
        {
            if (keyspace.Time.GetElapsedTime(start) > keyspace.Timeout)
                throw MapIsLate();
            keyspace.Refresh();
            await Task.Delay(Pause, keyspace.Time, cancellation).ConfigureAwait(false);
        }
    }

    private OperationFailedException MapIsLate() => new(
        Outcome.Unavailable,
        $"this node has not learned the present shards of keyspace '{keyspace.Name}' within {keyspace.Timeout.TotalSeconds} s: "
        + $"group '{ShardMaps.Group}' does not answer");
}
