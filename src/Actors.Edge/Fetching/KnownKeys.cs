using System.IO.Hashing;
using System.Runtime.InteropServices;
using Actors.HttpCache.Values;

namespace Actors.Edge.Fetching;

/// <summary>A Bloom filter of cache keys. It forgets no key, and may take an unknown one for known. Any thread may use it.</summary>
internal sealed class KnownKeys
{
    private const int Words = 1 << 17;      // 1 MiB; after a million keys, it errs for one in nine

    private readonly Lazy<ulong[]> _words = new(() => new ulong[Words]);

    public void Add(CacheKey key)
    {
        var (word, bit) = PlaceOf(key);
        Interlocked.Or(ref _words.Value[word], bit);
    }

    public bool MayContain(CacheKey key)
    {
        var (word, bit) = PlaceOf(key);
        return (Volatile.Read(ref _words.Value[word]) & bit) != 0;
    }

    private static (int Word, ulong Bit) PlaceOf(CacheKey key)
    {
        var hash = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(key.Url.AsSpan()));
        return ((int)(hash / 64 % Words), 1UL << (int)(hash % 64));
    }
}
