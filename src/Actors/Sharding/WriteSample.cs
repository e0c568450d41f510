using Actors.Storage;

namespace Actors.Sharding;

/// <summary>The places of some of a shard's latest writes. They show where a split would divide the load. The sample is not replicated state.</summary>
/// <param name="order">Where the keys are.</param>
internal sealed class WriteSample(PlaceOrder order)
{
    private const int Every = 11;       // a prime, because clients often write their keys in turns
    private const int Size = 256;
    private const double SmallestShare = 0.2;

    private readonly Queue<byte[]> _places = [];
    private long _writes;

    /// <summary>Counts a write to <paramref name="space"/>, which begins with a place.</summary>
    public void Add(byte[] space)
    {
        if (++_writes % Every != 0)
            return;
        if (_places.Count == Size)
            _places.Dequeue();
        _places.Enqueue(space[..order.LengthIn(space)]);
    }

    /// <summary>The first place of the upper part; null when there are few writes, or when one part would get nearly all of them.</summary>
    /// <remarks>The earlier writes choose the place, and the later writes test it. So keys that only grow have no middle: all future writes would go to the upper part.</remarks>
    public byte[]? MiddleIn(PlaceRange range)
    {
        var places = _places.Where(place => range.Contains(place)).ToArray();
        if (places.Length < Size / 2)
            return null;
        var (earlier, later) = (places[..(places.Length / 2)], places[(places.Length / 2)..]);
        var middle = earlier.MaxBy(place => SmallerShare(earlier, place))!;
        return SmallerShare(later, middle) >= SmallestShare ? middle : null;
    }

    private static double SmallerShare(byte[][] places, byte[] middle)
    {
        var lower = (double)places.Count(place => BytesComparer.Instance.Compare(place, middle) < 0) / places.Length;
        return Math.Min(lower, 1 - lower);
    }
}
