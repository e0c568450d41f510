using Actors.HttpCache.Values;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>Where each response lies on the disk. Its user sees to it that one thread at a time is here.</summary>
/// <param name="maxVariants">For one URL. Beyond it, the oldest variant goes.</param>
internal sealed class DiskIndex(int maxVariants)
{
    /// <summary>In memory, for each response: its entry, and its places here and in its segment.</summary>
    public const int EntryBytes = 176;

    /// <summary>One large table would need its memory three times while it grows.</summary>
    private readonly Dictionary<UInt128, DiskEntry>[] _tables =
        [.. Enumerable.Range(0, 64).Select(_ => new Dictionary<UInt128, DiskEntry>())];

    /// <summary>URLs that have responses.</summary>
    public int Count => _tables.Sum(table => table.Count);

    /// <summary>The newest response for the URL. The older ones follow it.</summary>
    public DiskEntry? Find(CacheKey key) => Find(DiskEntry.HashOf(key));

    /// <summary>Adds a response in place of an older one with the same <c>Vary</c> values.</summary>
    /// <remarks>A response whose body is gone replaces the older one too, and goes itself.</remarks>
    public void Add(DiskEntry entry)
    {
        entry.Next = Find(entry.Key);
        TableOf(entry.Key)[entry.Key] = entry;
        entry.Oldest?.Entries.Add(entry);
        var count = 1;
        for (var last = entry; last.Next is { } older;)
        {
            if (older.Vary == entry.Vary || count == maxVariants)
                last.Next = older.Next;
            else
                (last, count) = (older, count + 1);
        }

        if (entry.Oldest is null)
            Remove(entry);
    }

    public bool Contains(DiskEntry entry)
    {
        for (var other = Find(entry.Key); other is not null; other = other.Next)
        {
            if (other == entry)
                return true;
        }

        return false;
    }

    public void Remove(DiskEntry entry)
    {
        if (!TableOf(entry.Key).TryGetValue(entry.Key, out var other))
            return;
        if (other == entry)
        {
            if (entry.Next is null)
                Remove(entry.Key);
            else
                TableOf(entry.Key)[entry.Key] = entry.Next;
            return;
        }

        while (other.Next is { } older && older != entry)
            other = older;
        other.Next = other.Next?.Next;
    }

    /// <returns>Whether there were responses for the URL.</returns>
    public bool Remove(CacheKey key) => Remove(DiskEntry.HashOf(key));

    /// <summary>Removes what was stored for a URL before its purge.</summary>
    public void RemoveBefore(Purge purge)
    {
        for (var entry = Find(new CacheKey(purge.Target.Text)); entry is not null; entry = entry.Next)
        {
            if (entry.Sequence < purge.Sequence)
                Remove(entry);
        }
    }

    private DiskEntry? Find(UInt128 key) => TableOf(key).GetValueOrDefault(key);

    private bool Remove(UInt128 key) => TableOf(key).Remove(key);

    private Dictionary<UInt128, DiskEntry> TableOf(UInt128 key) => _tables[(uint)key % _tables.Length];
}
