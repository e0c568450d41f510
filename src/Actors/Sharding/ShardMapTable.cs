using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Sharding;

/// <summary>The map of a keyspace in the group that holds it. Each change is decided there, once.</summary>
/// <param name="maps">The group <see cref="ShardMaps.Group"/>.</param>
/// <param name="keyspace">The name of the keyspace.</param>
internal sealed class ShardMapTable(IReplicatedGroup maps, string keyspace)
{
    private readonly KeyValueClient _maps = new(maps);

    private static readonly TimeSpan StatusLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>The revision of the latest entry at which an operator accepted that the group of the maps loses entries; 0 when that never happened. The map may then be an earlier one.</summary>
    public async Task<long> LossAsync()
        => maps is GroupHandle handle ? (await handle.StatusAsync(StatusLimit).ConfigureAwait(false)).SelectMany(replica => replica.Losses).Select(loss => loss.At.Index).DefaultIfEmpty().Max() : 0;

    /// <summary>Reads the map as it is now.</summary>
    /// <exception cref="OperationFailedException">The group does not answer, or has no such map.</exception>
    public async Task<ShardMap> ReadAsync() => (await ReadWithRevisionAsync().ConfigureAwait(false)).Map;

    /// <summary>Changes the map, and returns the result. The change may be computed several times, from later maps each time.</summary>
    /// <param name="change">Returns the changed map, or the same one if there is nothing to change. It must see whether the change was made before.</param>
    /// <exception cref="OperationFailedException">The map would be too large. Or the group does not answer, and the change may have been made.</exception>
    public async Task<ShardMap> ChangeAsync(Func<ShardMap, ShardMap> change)
    {
        while (true)
        {
            var (revision, map) = await ReadWithRevisionAsync().ConfigureAwait(false);
            var next = change(map);
            if (ReferenceEquals(next, map))
                return map;
            var written = await _maps.PutAsync(keyspace, next.Encode(), Precondition.IfRevision(revision)).ConfigureAwait(false);
            if (written.Changed)
                return next;
            if (written.Outcome is Outcome.TooLarge)
                throw new OperationFailedException(Outcome.Failed, $"the map of keyspace '{keyspace}' would be over its limit of {KeyValueLimits.MaxValueBytes} bytes: it has too many shards, or its shard keys are too long");
        }
    }

    private async Task<(long Revision, ShardMap Map)> ReadWithRevisionAsync()
    {
        var read = await _maps.GetAsync(keyspace).ConfigureAwait(false);
        return read.Outcome is not Outcome.Ok ? throw new OperationFailedException(read.Outcome, read.Error)
            : read.Found ? (read.Revision, ShardMap.Decode(keyspace, read.Value))
            : throw new OperationFailedException(Outcome.Failed, $"the cluster has no keyspace '{keyspace}'");
    }
}
