using System.Text;

namespace Actors.Sharding;

/// <summary>Where the keys of a keyspace are. Each key has a place, which is made from its shard key, and each shard holds a range of places.</summary>
/// <remarks>A key is stored under its place, so every range of places is one piece of the state.</remarks>
/// <param name="Parts">See <see cref="KeyspaceSettings.ShardKeyParts"/>.</param>
/// <param name="IsSorted">See <see cref="KeyspaceSettings.IsSorted"/>.</param>
/// <param name="HasHomes">See <see cref="KeyspaceSettings.HasHomes"/>.</param>
internal sealed record PlaceOrder(int Parts, bool IsSorted = false, bool HasHomes = false)
{
    /// <summary>The place of all keys with this shard key. No place is the beginning of another one.</summary>
    public byte[] PlaceOf(ReadOnlySpan<byte> shardKey) => IsSorted ? [.. HomeOf(shardKey), .. Sorted(shardKey), 0, 1] : [.. HomeOf(shardKey), .. ShardKey.Hash(shardKey)];

    /// <summary>The beginning of all rows of a shard key, with another state machine than the key-value map.</summary>
    public byte[] SpaceOf(ReadOnlySpan<byte> shardKey) =>
        [.. PlaceOf(shardKey), (byte)(shardKey.Length >> 8), (byte)shardKey.Length, .. shardKey];

    /// <summary>The length of the <see cref="SpaceOf"/> with which a stored key begins; -1 when it begins with none.</summary>
    public int SpaceLengthIn(ReadOnlySpan<byte> stored) =>
        LengthIn(stored) is >= 0 and var place && stored[place..] is [var high, var low, .. var rest] && (high << 8) + low <= rest.Length
            ? place + 2 + (high << 8) + low
            : -1;

    public ReadOnlySpan<byte> ShardKeyIn(ReadOnlySpan<byte> space) => space[Math.Min(LengthIn(space) + 2, space.Length)..];

    /// <summary>The places that keys with this prefix may have.</summary>
    public PlaceRange RangeOf(ReadOnlySpan<byte> prefix)
        => ShardKey.TryGetCommon(prefix, Parts, out var shardKey) ? PlaceRange.Under(PlaceOf(shardKey))
        : HasHomes && !prefix.Contains(ShardKey.Separator) ? PlaceRange.All
        : PlaceRange.Under(IsSorted ? [.. HomeOf(prefix), .. Sorted(prefix)] : HomeOf(prefix));

    /// <summary>The length of the place with which a stored key begins; -1 when it begins with none.</summary>
    public int LengthIn(ReadOnlySpan<byte> stored)
    {
        var end = HasHomes ? stored.IndexOf((byte)0) + 1 : 0;
        if (HasHomes && end == 0)
            return -1;
        if (!IsSorted)
            return end + ShardKey.HashBytes is var length && length <= stored.Length ? length : -1;
        for (; end + 1 < stored.Length; end += stored[end] == 0 ? 2 : 1)
        {
            if (stored[end] == 0 && stored[end + 1] == 1)
                return end + 2;
        }

        return -1;
    }

    /// <summary>The beginning of all places whose keys are at home in <paramref name="region"/>.</summary>
    public byte[] HomeOf(string region) => HasHomes ? [.. Encoding.UTF8.GetBytes(region), 0] : [];

    /// <summary>The region in which the keys with this place are at home; empty when places have none.</summary>
    public string RegionOf(ReadOnlySpan<byte> place) => HasHomes && place.IndexOf((byte)0) is > 0 and var end ? Encoding.UTF8.GetString(place[..end]) : "";

    /// <summary>True for the place of a key that should begin with a region, and whose first part is empty.</summary>
    public bool LacksRegion(ReadOnlySpan<byte> place) => HasHomes && place is [0, ..];

    private byte[] HomeOf(ReadOnlySpan<byte> key) => HasHomes && ShardKey.TryGet(key, 1, out var region) ? [.. region, 0] : [];

    // A zero byte is followed by 255, so that the end of a shard key, which is 0 and 1, comes before every longer one.
    private static byte[] Sorted(ReadOnlySpan<byte> shardKey)
    {
        var zeros = shardKey.Count((byte)0);
        var (place, at) = (new byte[shardKey.Length + zeros], 0);
        foreach (var value in shardKey)
        {
            place[at++] = value;
            if (value == 0)
                place[at++] = byte.MaxValue;
        }

        return place;
    }
}
