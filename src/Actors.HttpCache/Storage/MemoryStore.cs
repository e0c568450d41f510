using System.Collections.Concurrent;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage;

/// <summary>Responses in memory, up to a number of bytes. Lookups take no lock.</summary>
/// <remarks>
/// S3-FIFO (Yang et al., SOSP 2023): new entries pass a small queue, and only those that were used there move to the main queue. A scan of
/// objects that nobody asks for again therefore leaves the popular ones alone. Keys that left the small queue are remembered and go straight to the main one.
/// </remarks>
internal sealed class MemoryStore
{
    /// <summary>A purge holds the lock while it finds this many entries.</summary>
    private const int PurgeBatch = 256;

    private readonly long _capacity;
    private readonly int _maxVariants;
    private readonly ConcurrentDictionary<CacheKey, Entry> _entries = new(new UrlComparer());
    private readonly ConcurrentDictionary<CacheKey, Entry>.AlternateLookup<ReadOnlySpan<char>> _byUrl;
    private readonly Lock _gate = new();
    private readonly SortedSet<Entry> _byName = new(Comparer<Entry>.Create(static (x, y) =>
        string.CompareOrdinal(x.Name, y.Name) is not 0 and var order ? order : string.CompareOrdinal(x.Key.Url, y.Key.Url)));
    private readonly EntryQueue _small = new();
    private readonly EntryQueue _main = new();
    private readonly Queue<int> _ghosts = new();
    private readonly HashSet<int> _isGhost = [];
    private long _smallBytes;
    private long _storedBytes;

    /// <param name="capacity">In bytes, headers included. Responses that clients receive at the moment count too.</param>
    /// <param name="maxVariants">For one key. Beyond it, the oldest variant goes.</param>
    public MemoryStore(long capacity, int maxVariants, ProcessMemory? process = null)
    {
        (_capacity, _maxVariants) = (capacity, maxVariants);
        _byUrl = _entries.GetAlternateLookup<ReadOnlySpan<char>>();
        Use = new MemoryUse(capacity, process);
    }

    /// <summary>Of stored bodies and of all others that are written or read, headers included.</summary>
    public MemoryUse Use { get; }

    /// <remarks>The dictionary would take all its locks to count.</remarks>
    public int Count => _small.Count + _main.Count;

    /// <summary>Of the responses for the key that fit the request's headers, the newest by its <c>Date</c>.</summary>
    public StoredResponse? Find(CacheKey key, IHeaderDictionary request)
    {
        if (!_entries.TryGetValue(key, out var entry))
            return null;
        foreach (var variant in entry.Variants)
        {
            if (!variant.Vary.Matches(request) || variant.Body.IsGone)
                continue;
            if (entry.Uses < 3)
                entry.Uses++; // a lost update between two threads only makes the count a little low
            return variant;
        }

        return null;
    }

    /// <summary>All responses for the URL, the newest first.</summary>
    public ReadOnlySpan<StoredResponse> VariantsOf(ReadOnlySpan<char> url)
    {
        if (!_byUrl.TryGetValue(url, out var entry))
            return [];
        if (entry.Uses < 3)
            entry.Uses++;
        return entry.Variants;
    }

    /// <summary>The key's responses for all requests, the newest first.</summary>
    public IReadOnlyList<StoredResponse> Variants(CacheKey key) => _entries.TryGetValue(key, out var entry) ? entry.Variants : [];

    /// <summary>Stores the response in place of an older one with the same <c>Vary</c> values.</summary>
    public void Put(CacheKey key, StoredResponse response)
    {
        response = response.Pack();
        if (response.Size > _capacity)
            return;
        lock (_gate)
        {
            if (!_entries.TryGetValue(key, out var entry))
            {
                entry = new Entry(key, PurgeName.Of(key.Url));
                _byName.Add(entry);
                Enqueue(entry, isMain: _isGhost.Remove(key.GetHashCode()));
            }

            Replace(entry, entry.Variants.Length == 0
                ? [response]
                : ByDate([response, .. entry.Variants.Where(old => !old.Vary.IsSameAs(response.Vary)).Take(_maxVariants - 1)]));
            _entries[key] = entry;
            MakeRoom();
        }
    }

    /// <summary>Adds a response that was stored before all that are here now.</summary>
    public void PutOldest(CacheKey key, StoredResponse response)
    {
        response = response.Pack();
        lock (_gate)
        {
            var newer = _entries.TryGetValue(key, out var entry) ? entry.Variants.Where(variant => !variant.Body.IsGone).ToArray() : [];
            if (newer.Length >= _maxVariants || newer.Any(variant => variant.Vary.IsSameAs(response.Vary)))
                return;
            Put(key, response);
            if (newer.Length > 0 && entry!.Variants.Length > 0)
                Replace(entry, ByDate([.. newer, response]));
        }
    }

    /// <summary>Evicts until the memory in use is within the capacity. False if clients read or receive too much at the moment.</summary>
    /// <param name="own">The bytes of the body that asks.</param>
    public bool HasRoom(long own)
    {
        if (Use.IsOver)
        {
            lock (_gate)
            {
                if (!MakeRoom())
                    return false;
            }
        }

        // The last third is for small responses, and for the buffers of further clients.
        return Use.Fixed - own <= _capacity / 3 * 2;
    }

    /// <returns>Whether there was a response for the key.</returns>
    public bool Remove(CacheKey key)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(key, out var entry))
                return false;
            Remove(entry);
            return true;
        }
    }

    /// <summary>Removes a URL, or all with a prefix. The other entries cost no time.</summary>
    /// <param name="staleFrom">If given, the responses stay and are stale from then on.</param>
    /// <param name="tags">If given, only URLs with one of them go.</param>
    /// <returns>The URLs that had responses.</returns>
    public int Purge(PurgeTarget urls, DateTimeOffset? staleFrom, HashSet<string>? tags = null)
    {
        var lookup = tags?.GetAlternateLookup<ReadOnlySpan<char>>();
        Predicate<StoredResponse> isNamed = variant => lookup is not { } some || PurgeTarget.HasAny(variant, some);
        var count = 0;
        foreach (var entry in Between(urls.Prefix, urls.Last))
        {
            if (urls.Covers(entry.Name) && Array.Exists(entry.Variants, isNamed) && Purge(entry, staleFrom) && !entry.Key.IsPart)
                count++;
        }

        return count;
    }

    /// <summary>The entries in a range of names. Responses can be stored and removed meanwhile.</summary>
    private IEnumerable<Entry> Between(string first, string last)
    {
        var (from, to) = (new Entry(default, first), new Entry(default, last));
        var batch = new List<Entry>();
        while (true)
        {
            lock (_gate)
                batch.AddRange(_byName.GetViewBetween(from, to).Take(PurgeBatch + 1));
            foreach (var entry in batch.Take(PurgeBatch))
                yield return entry;
            if (batch.Count <= PurgeBatch)
                yield break;
            from = batch[^1];
            batch.Clear();
        }
    }

    /// <summary>The newest first, and of equal ones that which was stored last (RFC 9111, section 4.1).</summary>
    private static StoredResponse[] ByDate(StoredResponse[] variants) =>
        variants.Length == 1 ? variants : [.. variants.OrderByDescending(variant => variant.Date)];

    /// <summary>An eighth of the capacity belongs to stored responses, so that slow clients cannot empty the store.</summary>
    private bool MakeRoom()
    {
        while (Use.IsOver)
        {
            if (_storedBytes <= _capacity / 8)
                return false;
            Evict();
        }

        return true;
    }

    private void Evict()
    {
        if (_smallBytes > _capacity / 10 || _main.Count == 0)
        {
            var entry = _small.Oldest;
            if (entry.Uses > 1)
            {
                Requeue(entry, isMain: true);
                entry.Uses = 0;
                return;
            }

            Remove(entry);
            Remember(entry.Key.GetHashCode());
        }
        else
        {
            var entry = _main.Oldest;
            if (entry.Uses > 0)
            {
                entry.Uses--;
                Requeue(entry, isMain: true);
                return;
            }

            Remove(entry);
        }
    }

    /// <summary>As many forgotten keys are remembered as there are entries.</summary>
    private void Remember(int ghost)
    {
        if (_isGhost.Add(ghost))
            _ghosts.Enqueue(ghost);
        while (_ghosts.Count > Count + 1)
            _isGhost.Remove(_ghosts.Dequeue());
    }

    private bool Purge(Entry entry, DateTimeOffset? staleFrom)
    {
        lock (_gate)
        {
            if (entry.Variants.Length == 0)
                return false;
            if (staleFrom is { } now)
                Replace(entry, [.. entry.Variants.Select(variant => variant with { Freshness = variant.Freshness.EndingAt(now) })]);
            else
                Remove(entry);
            return true;
        }
    }

    private void Remove(Entry entry)
    {
        Replace(entry, []);
        (entry.IsMain ? _main : _small).Remove(entry);
        _entries.TryRemove(entry.Key, out _);
        _byName.Remove(entry);
    }

    private void Replace(Entry entry, StoredResponse[] variants)
    {
        var (old, size) = (entry.Variants, 0L);
        entry.Variants = variants;
        foreach (var variant in variants)
        {
            variant.Body.Use();
            size += variant.Size + entry.KeySize;
            Use.Add(variant.HeadSize + entry.KeySize);
        }

        foreach (var variant in old)
        {
            variant.Body.Leave();
            Use.Add(-variant.HeadSize - entry.KeySize);
        }

        Resize(entry, size);
    }

    private void Requeue(Entry entry, bool isMain)
    {
        var size = entry.Size;
        Resize(entry, 0);
        (entry.IsMain ? _main : _small).Remove(entry);
        Enqueue(entry, isMain);
        Resize(entry, size);
    }

    private void Enqueue(Entry entry, bool isMain)
    {
        entry.IsMain = isMain;
        (isMain ? _main : _small).Add(entry);
    }

    private void Resize(Entry entry, long size)
    {
        _storedBytes += size - entry.Size;
        if (!entry.IsMain)
            _smallBytes += size - entry.Size;
        entry.Size = size;
    }

    /// <summary>Finds a key by the characters of its URL, without a string.</summary>
    private sealed class UrlComparer : IEqualityComparer<CacheKey>, IAlternateEqualityComparer<ReadOnlySpan<char>, CacheKey>
    {
        public bool Equals(CacheKey x, CacheKey y) => x.Url == y.Url;
        public int GetHashCode(CacheKey key) => string.GetHashCode(key.Url);
        public bool Equals(ReadOnlySpan<char> url, CacheKey key) => url.SequenceEqual(key.Url);
        public int GetHashCode(ReadOnlySpan<char> url) => string.GetHashCode(url);
        public CacheKey Create(ReadOnlySpan<char> url) => new(url.ToString());
    }

    /// <summary>A ring that is linked through its entries, so that it needs no nodes.</summary>
    private sealed class EntryQueue
    {
        private readonly Entry _end = new(default, "");

        public EntryQueue() => _end.Older = _end.Newer = _end;

        public int Count { get; private set; }
        public Entry Oldest => _end.Newer!;

        public void Add(Entry entry)
        {
            (entry.Older, entry.Newer) = (_end.Older, _end);
            entry.Older!.Newer = _end.Older = entry;
            Count++;
        }

        public void Remove(Entry entry)
        {
            (entry.Older!.Newer, entry.Newer!.Older) = (entry.Newer, entry.Older);
            entry.Older = entry.Newer = null;
            Count--;
        }
    }

    private sealed class Entry(CacheKey key, string name)
    {
        public CacheKey Key { get; } = key;

        /// <summary>Its <see cref="PurgeName"/>, which is mostly the key's own string.</summary>
        public string Name { get; } = name;

        /// <summary>With this object, its places in both indexes, and a ghost.</summary>
        public int KeySize => 256 + (sizeof(char) * (Key.Url.Length + (ReferenceEquals(Name, Key.Url) ? 0 : Name.Length)));

        /// <summary>The newest first; replaced as a whole, so that readers need no lock.</summary>
        public volatile StoredResponse[] Variants = [];
        public Entry? Older { get; set; }
        public Entry? Newer { get; set; }
        public bool IsMain { get; set; }
        public long Size { get; set; }
        public int Uses { get; set; }
    }
}
