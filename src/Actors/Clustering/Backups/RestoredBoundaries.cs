using Actors.Backups;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>Chooses the shards for the restore of a keyspace by range. It begins with one shard, which may not hold all data.</summary>
internal sealed class RestoredBoundaries(
    ILocalGroups self, ClusterMetadata metadata, BackupRepository repository, Manifest manifest, CancellationToken stop)
{
    /// <summary>The map with the boundaries of the backup; null when it cannot take them.</summary>
    public async Task<ShardMap?> AddToAsync(ShardMap map, RestoreTarget target)
    {
        var (part, keyspace) = (target.Part, target.Name);
        if (self.Balancers.FirstOrDefault(balancer => balancer.Keyspace.Name == keyspace)?.Settings is not { } settings)
            return null;
        var places = part.Boundaries?.Open(repository.CipherOf(manifest)) ?? await BySizeAsync(part, settings).ConfigureAwait(false);

        // A new shard would lack the tokens of its range, and apply a repeated write twice.
        var lacking = places.Except(map.Shards.Select(shard => shard.From), BytesComparer.Instance).ToList();
        var possible = lacking.FindAll(place => !target.RangesWithTokens.Any(range => range.Contains(place)));
        if (possible.Count == 0 && lacking.Count > 0)
            return null;

        // A new group begins only when all its nodes are up.
        var up = await metadata.UpAsync().ConfigureAwait(false);
        var next = map.Presplit(possible, settings with { Nodes = [.. settings.Nodes.Where(up.Contains)], Copies = settings.CopiesWanted });
        if (next.Version == map.Version)
            return map;

        // The mover of a hand-over could give a shard its range from the earlier map.
        var isMoving = map.Moves.Any(move => move.IsUnderWay);
        return isMoving || next.Encode().Length > KeyValueLimits.MaxValueBytes ? null : next;
    }

    /// <summary>For a backup without boundaries: shards that are as large as after a split.</summary>
    private async Task<List<byte[]>> BySizeAsync(SavedPart part, KeyspaceSettings settings)
    {
        var shards = (int)Math.Min(part.Bytes / (settings.SplitAboveBytes / 2), Math.Min(part.Chunks.Count, KeyspaceSettings.MaxShards));
        var firstChunks = Enumerable.Range(0, shards).Skip(1).Select(shard => part.Chunks[(int)((long)shard * part.Chunks.Count / shards)]);
        var places = new List<byte[]>();
        await new ChunkReader(repository, manifest, StepMeter.Silent, stop).ReadAsync(firstChunks, pairs =>
        {
            if (pairs is [{ Key: [_, .. var key] }, ..] && part.Order!.LengthIn(key) is > 0 and var length)
                places.Add(key[..length]);
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return places;
    }
}
