namespace Actors.HttpCache.Storage;

/// <summary>The memory that a cache takes.</summary>
/// <param name="process">Is told of growth.</param>
internal sealed class MemoryUse(long capacity, ProcessMemory? process)
{
    private long _bytes;
    private long _overhead;
    private long _busy;

    public long Capacity => capacity;

    /// <summary>Of stored responses, and of all others that arrive or are still read.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>What no eviction frees: the overhead, and the bodies that clients read.</summary>
    public long Fixed => Volatile.Read(ref _overhead) + Volatile.Read(ref _busy);

    public bool IsOver => Bytes + Volatile.Read(ref _overhead) > capacity;

    public void Add(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        if (bytes > 0)
            process?.Grew(bytes);
    }

    /// <summary>Counts the index of the disk, and the buffers of connections.</summary>
    public void AddOverhead(long bytes) => Interlocked.Add(ref _overhead, bytes);

    /// <summary>Counts a part of <see cref="Bytes"/> that a client reads.</summary>
    public void AddBusy(long bytes) => Interlocked.Add(ref _busy, bytes);
}
