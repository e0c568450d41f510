using System.Buffers.Binary;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The places from <paramref name="From"/> up to <paramref name="To"/>, which is not included. Without <paramref name="To"/>, the range goes to the end.</summary>
internal sealed record PlaceRange(byte[] From, byte[]? To)
{
    public static readonly PlaceRange All = new([], null);

    /// <summary>True also for a key that begins with a place of the range.</summary>
    public bool Contains(ReadOnlySpan<byte> place) => place.SequenceCompareTo(From) >= 0 && (To is null || place.SequenceCompareTo(To) < 0);

    public bool Contains(PlaceRange other) => Contains(other.From) && (To is null || (other.To is not null && other.To.AsSpan().SequenceCompareTo(To) <= 0));

    public bool Overlaps(PlaceRange other) => Contains(other.From) || other.Contains(From);

    /// <summary>The part of this range in one that it overlaps.</summary>
    public PlaceRange Within(PlaceRange other) =>
        new(other.Contains(From) ? From : other.From, To is not null && other.Contains(To) ? To : other.To);

    /// <summary>All places that begin with <paramref name="beginning"/>.</summary>
    public static PlaceRange Under(byte[] beginning) => new(beginning, BytesComparer.EndOfPrefix(beginning));

    /// <summary>The rest of this range without <paramref name="part"/>, which is at one of its ends; null when nothing is left.</summary>
    public PlaceRange? Without(PlaceRange part) => Equals(part) ? null : From.AsSpan().SequenceEqual(part.From) ? new PlaceRange(part.To!, To) : new PlaceRange(From, part.From);

    /// <summary>The first place of the upper half of the range; null when it has only one place.</summary>
    /// <param name="home">The beginning of all places of the range that have keys. A hash comes after it.</param>
    public byte[]? Middle(byte[] home)
    {
        var width = Width(home);
        return width < 2 ? null : Place(home, (ulong)(HashAfter(home, From) + (width / 2)));
    }

    /// <summary>The number of hashes in the range.</summary>
    /// <param name="home">See <see cref="Middle"/>.</param>
    public UInt128 Width(byte[] home) =>
        (To is not null && To.AsSpan().StartsWith(home) ? HashAfter(home, To) : UInt128.One << 64) - HashAfter(home, From);

    /// <summary>The place of a hash.</summary>
    public static byte[] Place(byte[] home, ulong hash)
    {
        var place = new byte[home.Length + ShardKey.HashBytes];
        home.CopyTo(place, 0);
        BinaryPrimitives.WriteUInt64BigEndian(place.AsSpan(home.Length), hash);
        return place;
    }

    public bool Equals(PlaceRange? other)
        => other is not null && From.AsSpan().SequenceEqual(other.From) && To is null == other.To is null && To.AsSpan().SequenceEqual(other.To);

    public override int GetHashCode() => BytesComparer.Instance.GetHashCode(From);

    public override string ToString() => $"places {(From.Length > 0 ? Convert.ToHexString(From) : "0")} to {(To is null ? "end" : Convert.ToHexString(To))}";

    public void Write(ByteWriter writer)
    {
        writer.Block(From);
        writer.Block(To);       // no range ends before the first place, so an empty block stands for the end
    }

    public static PlaceRange Read(ref ByteReader reader)
    {
        var (from, to) = (reader.Block().ToArray(), reader.Block().ToArray());
        return new PlaceRange(from, to.Length > 0 ? to : null);
    }

    private static ulong HashAfter(byte[] home, byte[] place)
    {
        Span<byte> hash = stackalloc byte[ShardKey.HashBytes];
        if (place.Length > home.Length)
            place.AsSpan(home.Length, Math.Min(place.Length - home.Length, hash.Length)).CopyTo(hash);
        return BinaryPrimitives.ReadUInt64BigEndian(hash);
    }
}
