using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Sharding;

/// <summary>Keeps a command from adding a key without a region, such as <c>/bob</c>, to a keyspace with homes.</summary>
/// <remarks>Earlier levels have stored such keys, and these stay usable. So the state is compared before and after the command.</remarks>
/// <param name="space">See <see cref="ShardRequest.InSpace"/>.</param>
/// <param name="absentKeys">The keys of a key-value command that did not exist. Null for a shard key that had no rows.</param>
internal sealed class RegionlessKeys(byte[] space, List<byte[]>? absentKeys)
{
    private const string Refusal = "a new key must begin with its region, as in eu/bob: the keyspace has home = key";

    /// <summary>Null when the rule does not limit the command.</summary>
    public static RegionlessKeys? Before(
        ReadOnlySpan<byte> command, byte[] space, PlaceOrder order, IStateMachine machine, IStateReader state)
    {
        if (!order.LacksRegion(space) || state.LibraryLevel < GroupLevel.Regions)
            return null;
        if (machine is not KeyValueMachine map)
            return HasRows(space, state) ? null : new RegionlessKeys(space, absentKeys: null);
        var keys = map.KeysOf(command)!.Select(byte[] (key) => [.. space, .. key]);
        return new RegionlessKeys(space, [.. keys.Where(key => state.Get(key) is null)]);
    }

    /// <exception cref="CommandRejectedException">The command has added a key, and must be undone.</exception>
    public void RequireNoneAdded(IStateReader state)
    {
        if (absentKeys?.Exists(key => state.Get(key) is not null) ?? HasRows(space, state))
            throw new CommandRejectedException(Refusal);
    }

    private static bool HasRows(byte[] space, IStateReader state) => state.Scan(space, PlaceRange.Under(space).To).Any();
}
