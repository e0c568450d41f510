using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Wire;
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
        await RequireLevelAsync().ConfigureAwait(false);

        // The hand-over of the last shard decides. This look only spares a region in use from the attempt.
        foreach (var keyspace in _keyspaces)
        {
            var map = await keyspace.Table!.ReadAsync().ConfigureAwait(false);
            _ = map.Close(region, keyspace.Name);
            if (await RegionReconciler.HasKeysAsync(map, region, self.ClientOf).ConfigureAwait(false))
                throw HasKeys(keyspace);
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
            throw HasKeys(_keyspaces[refusing]);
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

    // An older node would forget that the region is closed, or copy a late key into another region.
    private async Task RequireLevelAsync()
    {
        var replicas = await self.ClientOf(ShardMaps.Group).StatusAsync(ILocalGroups.StatusTimeout, asksAll: true).ConfigureAwait(false);
        var leader = ReplicaStatus.LeaderIn(replicas)
            ?? throw new OperationFailedException(Outcome.Unavailable, $"group '{ShardMaps.Group}' has no leader now");
        if (leader.Level is not >= GroupLevel.Regions || replicas.Any(replica => replica.HighestLevel < GroupLevel.Regions))
            throw Refused($"a region can be closed when all nodes have been up with {VersionNames.Own}: finish the upgrade first");
    }

    private async Task ChangeAsync(Keyspace keyspace, Func<ShardMap, ShardMap> change)
    {
        cancellation.ThrowIfCancellationRequested();
        await keyspace.Table!.ChangeAsync(change).ConfigureAwait(false);
        keyspace.Refresh();
    }

    private OperationFailedException HasKeys(Keyspace keyspace) =>
        Refused($"region {region} has keys in keyspace '{keyspace.Name}', and stays open: delete them first");
}
