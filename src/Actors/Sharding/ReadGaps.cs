using System.Numerics;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>Learns from the reads how long copies of keys should be kept: for 95 % of the gaps between two reads of a key. Keys with the same first part are alike.</summary>
/// <param name="parts">Keys with so many first parts in common count together.</param>
internal sealed class ReadGaps(int parts)
{
    /// <summary>A copy is kept for at least so long.</summary>
    public static readonly TimeSpan Shortest = TimeSpan.FromMinutes(1);

    private const int MaxParts = 1_000;     // keys with other first parts count together
    private const double Kept = 0.95;
    private const int Forgets = 1_000;      // after so many gaps, each old one counts half

    private static readonly TimeSpan Longest = TimeSpan.FromHours(24);
    private static readonly int Buckets = BitOperations.Log2((uint)Longest.TotalSeconds) + 2;       // one for each power of two, in seconds

    private readonly Dictionary<byte[], double[]> _gaps = new(BytesComparer.Instance);
    private readonly Lock _lock = new();

    /// <summary>A key was read again after <paramref name="gap"/>.</summary>
    public void Note(ReadOnlySpan<byte> key, TimeSpan gap)
    {
        lock (_lock)
        {
            var buckets = BucketsOf(key, mayAdd: true)!;
            buckets[Math.Min(BitOperations.Log2((uint)Math.Min(gap.TotalSeconds, uint.MaxValue) + 1), Buckets - 1)]++;
            if (buckets.Sum() >= Forgets)
            {
                for (var i = 0; i < Buckets; i++)
                    buckets[i] /= 2;
            }
        }
    }

    /// <summary>How long a copy of <paramref name="key"/> is kept after its last read.</summary>
    public TimeSpan KeepFor(ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            if (BucketsOf(key, mayAdd: false) is not { } buckets)
                return Shortest;
            var (bucket, left) = (0, Kept * buckets.Sum());
            while (bucket < Buckets - 1 && (left -= buckets[bucket]) > 0)
                bucket++;
            var seconds = TimeSpan.FromSeconds(1L << (bucket + 1));
            return seconds < Shortest ? Shortest : seconds > Longest ? Longest : seconds;
        }
    }

    private double[]? BucketsOf(ReadOnlySpan<byte> key, bool mayAdd)
    {
        _ = ShardKey.TryGet(key, parts, out var part);
        var known = part.ToArray();
        if (!_gaps.TryGetValue(known, out var buckets) && mayAdd)
            _gaps[_gaps.Count < MaxParts ? known : []] = buckets = _gaps.GetValueOrDefault(_gaps.Count < MaxParts ? known : [], new double[Buckets]);
        return buckets ?? _gaps.GetValueOrDefault([]);
    }
}
