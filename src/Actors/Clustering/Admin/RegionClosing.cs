using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Closes or opens a region in the maps of all keyspaces with homes. <see cref="RegionReconciler"/> does the rest.</summary>
internal sealed class RegionClosing(ILocalGroups self, string region, CancellationToken cancellation)
{
    /// <summary>How long the call waits for the shards to be given up.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly List<Keyspace> _keyspaces = [.. self.Balancers.Select(each => each.Keyspace).Where(each => each.Order.HasHomes)];

    public async Task OpenAsync()
    {
        foreach (var keyspace in _keyspaces)
            await ChangeAsync(keyspace, map => map.Open(region)).ConfigureAwait(false);
    }

    public async Task CloseAsync()
    {
        if (self.Balancers.FirstOrDefault(each => each.Settings.HomeRegion == region)?.Settings is { } resident)
            throw Refused($"keyspace '{resident.Name}' has home = {region}: first delete it, or give it another home");
        if (_keyspaces.Count == 0)
            throw Refused($"no keyspace has home = key, so there is nothing to close: decommission the nodes of region {region}");

        // The hand-over of the last shard decides. This look only spares a region in use from the attempt.
        foreach (var keyspace in _keyspaces)
        {
            var map = await keyspace.Table!.ReadAsync().ConfigureAwait(false);
            _ = map.Close(region, keyspace.Name);
            if (await RegionReconciler.HasKeysAsync(map, region, self.ClientOf).ConfigureAwait(false))
                throw await HasKeysAsync(keyspace, map).ConfigureAwait(false);
        }

        foreach (var keyspace in _keyspaces)
            await ChangeAsync(keyspace, map => map.Close(region, keyspace.Name)).ConfigureAwait(false);
        for (var start = self.Time.GetTimestamp(); !await IsDoneAsync().ConfigureAwait(false);)
        {
            if (self.Time.GetElapsedTime(start) > Limit)
                throw new OperationFailedException(Outcome.Unknown, $"region {region} is still being closed: see 'actors status'");
            await Task.Delay(Pause, self.Time, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<bool> IsDoneAsync()
    {
        var maps = await Task.WhenAll(_keyspaces.Select(ReadAsync)).ConfigureAwait(false);
        if (Array.FindIndex(maps, map => map?.IsClosed(region) is false) is >= 0 and var refusing)
        {
            await OpenAsync().ConfigureAwait(false);
            throw await HasKeysAsync(_keyspaces[refusing], maps[refusing]!).ConfigureAwait(false);
        }

        // This node must know it too, because a decommission may follow at once.
        var known = _keyspaces.Select(keyspace => keyspace.Map);
        return maps.Concat(known).All(map => map is not null && map.Groups.All(group => group.Home != region));
    }

    // The closing continues while the group with the maps elects a leader.
    private static async Task<ShardMap?> ReadAsync(Keyspace keyspace)
    {
        try
        {
            return await keyspace.Table!.ReadAsync().ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (e.Outcome is not Outcome.Failed)
        {
            return null;
        }
    }

    private async Task ChangeAsync(Keyspace keyspace, Func<ShardMap, ShardMap> change)
    {
        cancellation.ThrowIfCancellationRequested();
        await keyspace.Table!.ChangeAsync(change).ConfigureAwait(false);
        keyspace.Refresh();
    }

    private async Task<OperationFailedException> HasKeysAsync(Keyspace keyspace, ShardMap map)
    {
        var ranges = map.Shards.Where(shard => shard.Home == region).Select(shard => map.RangeOf(shard.Group)!);
        var keys = await Task.WhenAll(ranges.Select(range => FirstKeyAsync(keyspace, range))).ConfigureAwait(false);
        var example = keys.OfType<string>().FirstOrDefault() is { } key ? $", such as {key}" : "";
        return Refused($"region {region} has keys in keyspace '{keyspace.Name}', and stays open: first delete them{example}");
    }

    /// <summary>A key or shard key in the range of one shard. Null when the shard has none, or does not answer.</summary>
    private static async Task<string?> FirstKeyAsync(Keyspace keyspace, PlaceRange range)
    {
        if (!keyspace.HasKeys)
            return await ShardKeyScan.FirstAsync(keyspace, range.From).ConfigureAwait(false) is [var first, ..] ? Text(first) : null;
        var scan = new ScanShard(range.From, range.To, Prefix: default, Limit: 1, KeysOnly: true);
        var reply = await new KeyspaceKeys(keyspace).ScanAsync(scan, ReadMode.Linearizable, timeout: null).ConfigureAwait(false);
        return reply.Outcome is Outcome.Ok && KeyValueCodec.ReadPage(reply).Entries is [var entry, ..] ? Text(entry.Key) : null;

        static string Text(ReadOnlyMemory<byte> key) => KeyValueText.Describe(key.Span);
    }
}
