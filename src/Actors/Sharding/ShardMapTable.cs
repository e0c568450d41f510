using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Sharding;

/// <summary>The map of a keyspace in the group that holds it. Each change is decided there, once.</summary>
/// <param name="maps">The group <see cref="ShardMaps.Group"/>.</param>
/// <param name="keyspace">The name of the keyspace.</param>
/// <param name="generation">The maps of other generations count as missing. Null for any.</param>
internal sealed class ShardMapTable(IReplicatedGroup maps, string keyspace, int? generation = null)
{
    private readonly ClusterTable _table = new(maps);

    private static readonly TimeSpan StatusLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>The revision of the latest entry at which an operator accepted that the group of the maps loses entries; 0 when that never happened. The map may then be an earlier one.</summary>
    public async Task<long> LossAsync()
        => maps is GroupHandle handle ? (await handle.StatusAsync(StatusLimit).ConfigureAwait(false)).SelectMany(replica => replica.Losses).Select(loss => loss.At.Index).DefaultIfEmpty().Max() : 0;

    /// <summary>Reads the map, by default as it is now.</summary>
    /// <exception cref="OperationFailedException">The group does not answer, or has no such map.</exception>
    public async Task<ShardMap> ReadAsync(ReadMode mode = ReadMode.Linearizable) =>
        Decode(await _table.ReadAsync(keyspace, mode).ConfigureAwait(false));

    /// <summary>Stores the first map, unless there is one. Another node may be first, and its map counts then.</summary>
    /// <exception cref="OperationFailedException">The group does not answer.</exception>
    public async Task FoundAsync(Func<ShardMap> first)
    {
        // Any replica that has a map is enough, even if most are down.
        if (IsFree(await _table.ReadAsync(keyspace, ReadMode.Stale).ConfigureAwait(false)))
            await _table.ChangeAsync(keyspace, map => IsFree(map) ? first().Encode() : null).ConfigureAwait(false);

        bool IsFree(byte[]? map) => map is null || (generation > 1 && ShardMap.Decode(keyspace, map).Generation < generation);
    }

    /// <summary>Removes the map of a deleted keyspace, if the group answers. A map that stays names only deleted shards.</summary>
    public async Task TryRemoveAsync()
    {
        var keys = new KeyValueClient(maps);
        var read = await keys.TryGetAsync(keyspace).ConfigureAwait(false);
        if (read is { Outcome: Outcome.Ok, Found: true } && ShardMap.Decode(keyspace, read.Value).Generation <= generation)
            await keys.TryDeleteAsync(keyspace, Precondition.IfRevision(read.Revision)).ConfigureAwait(false);
    }

    /// <summary>See <see cref="ClusterTable.FollowAsync"/>.</summary>
    public Task FollowAsync(Action<ReadOnlyMemory<byte>> report, CancellationToken stop) => _table.FollowAsync(
        keyspace,
        (name, map) =>
        {
            if (name == keyspace)
                report(map);
        },
        stop);

    /// <summary>Changes the map, and returns the result. The change may be computed several times, from later maps each time.</summary>
    /// <param name="change">Returns the changed map, or the same one if there is nothing to change. It must see whether the change was made before.</param>
    /// <exception cref="OperationFailedException">The map would be too large. Or the group does not answer, and the change may have been made.</exception>
    public async Task<ShardMap> ChangeAsync(Func<ShardMap, ShardMap> change)
    {
        ShardMap next = null!;
        await _table.ChangeAsync(keyspace, stored =>
        {
            var map = Decode(stored);
            next = change(map);
            return ReferenceEquals(next, map) ? null : Encode(next);
        }).ConfigureAwait(false);
        return next;
    }

    private byte[] Encode(ShardMap map) => map.Encode() is { Length: <= KeyValueLimits.MaxValueBytes } bytes
        ? bytes
        : throw new OperationFailedException(
            Outcome.Failed,
            $"the map of keyspace '{keyspace}' would be over its limit of {KeyValueLimits.MaxValueBytes} bytes: "
            + "it has too many shards, or its shard keys are too long");

    private ShardMap Decode(byte[]? stored) =>
        stored is not null && ShardMap.Decode(keyspace, stored) is var map && (generation is null || map.Generation == generation)
            ? map
            : throw new OperationFailedException(Outcome.Failed, $"the cluster has no keyspace '{keyspace}'");
}
