namespace Actors.HttpCache.Storage;

/// <summary>The bytes that stored responses take, and all others that arrive or are still read.</summary>
internal sealed class MemoryUse(long capacity)
{
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);
    public bool IsOver => Bytes > capacity;

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
