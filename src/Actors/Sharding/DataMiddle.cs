using System.Buffers.Binary;
using Actors.Replication;

namespace Actors.Sharding;

/// <summary>Finds the place that divides the data of a shard into two halves. Places of a sorted keyspace are not spread evenly, so the middle of the range would not do.</summary>
internal static class DataMiddle
{
    private const int MostCounted = 10_000;     // with more keys, the store estimates their size
    private const int NumberBytes = 16;

    /// <summary>The first place of the upper half; null when all keys have the same place.</summary>
    public static byte[]? Find(PlaceRange range, PlaceOrder order, StateSpace state)
    {
        var (places, counted, total) = (new List<(byte[] Place, long Before)>(), 0, 0L);
        foreach (var (key, value) in state.Scan(range.From, range.To).Take(MostCounted))
        {
            if (places.Count == 0 || !key.AsSpan().StartsWith(places[^1].Place))
                places.Add((PlaceIn(key, order), total));
            total += key.Length + value.Length;
            counted++;
        }

        return counted == MostCounted ? Estimate(range, order, state)
            : places.Count < 2 ? null
            : places.Skip(1).MinBy(place => Math.Abs(place.Before - (total / 2))).Place;
    }

    public static void Prefetch(PlaceRange range, IStateReader stored) => _ = stored.Scan(range.From, range.To).Take(MostCounted).Count();

    private static byte[]? Estimate(PlaceRange range, PlaceOrder order, StateSpace state)
    {
        var (low, high) = (range.From, range.To ?? [.. Enumerable.Repeat(byte.MaxValue, NumberBytes)]);
        var half = state.EstimateBytes(low, high) / 2;
        while (Between(low, high) is { } middle)
        {
            if (state.EstimateBytes(range.From, middle) < half)
                low = middle;
            else
                high = middle;
        }

        var first = PlaceIn(state.Scan(range.From, range.To).First().Key, order);
        var from = low.AsSpan().StartsWith(first) ? PlaceRange.Under(first).To! : low;
        return state.Scan(from, range.To).Select(pair => pair.Key).FirstOrDefault() is { } key && PlaceIn(key, order) is var place && !place.AsSpan().SequenceEqual(first) ? place : null;
    }

    private static byte[] PlaceIn(byte[] key, PlaceOrder order) => key[..order.LengthIn(key)];

    /// <summary>A key halfway between two others; null when they are next to each other.</summary>
    private static byte[]? Between(byte[] low, byte[] high)
    {
        var common = low.AsSpan().CommonPrefixLength(high);
        var (first, end) = (NumberAt(low, common), NumberAt(high, common));
        if (end - first < 2)
            return null;
        var middle = new byte[common + NumberBytes];
        low.AsSpan(0, common).CopyTo(middle);
        BinaryPrimitives.WriteUInt128BigEndian(middle.AsSpan(common), first + ((end - first) / 2));
        return middle;
    }

    private static UInt128 NumberAt(byte[] key, int start)
    {
        Span<byte> number = stackalloc byte[NumberBytes];
        key.AsSpan(start, Math.Min(key.Length - start, NumberBytes)).CopyTo(number);
        return BinaryPrimitives.ReadUInt128BigEndian(number);
    }
}
