using Actors.HttpCache.Storage.Disk;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.HttpCache.Storage;

/// <summary>The stored responses: in memory, and on the disk if there is one.</summary>
internal sealed class ResponseStore : IDisposable
{
    private readonly HttpCacheOptions _options;
    private readonly MemoryStore _memory;
    private readonly DiskStore? _disk;
    private readonly ProcessMemory? _process;

    /// <exception cref="IOException">The disk folder cannot be used. The message says why.</exception>
    public ResponseStore(HttpCacheOptions options, ILoggerFactory loggers)
    {
        _options = options;
        _process = ProcessMemory.IfWanted(options.MemoryBytes);
        _memory = new MemoryStore(_process?.Capacity ?? options.MemoryBytes, options.MaxVariants, _process);
        if (options.DiskPath is { } path)
            _disk = new DiskStore(path, options.DiskOwner, options.DiskBytes, options.MaxVariants, _memory, loggers.CreateLogger("Actors.HttpCache"));
    }

    /// <summary>A longer response is not stored.</summary>
    public long MaxObjectBytes => Math.Max(_options.MaxObjectBytes, _disk?.MaxBodyBytes ?? 0);

    /// <summary>URLs with responses in memory.</summary>
    public int MemoryCount => _memory.Count;

    /// <summary>Memory in use for responses.</summary>
    public long MemoryBytes => _memory.Use.Bytes;

    /// <summary>URLs with responses on the disk.</summary>
    public int DiskCount => _disk?.Count ?? 0;

    /// <summary>Space in use on the disk.</summary>
    public long DiskBytes => _disk?.Bytes ?? 0;

    /// <summary>For a response that is about to arrive.</summary>
    /// <param name="abandoned">Called when nobody needs the rest of it.</param>
    public Body CreateBody(CacheKey key, Action abandoned) =>
        new(_memory, _options.MaxObjectBytes, abandoned, _disk is null ? null : () => new DiskChunks(_disk, key)) { Time = _options.TimeProvider };

    /// <summary>The newest response in memory for the key that fits the request's headers.</summary>
    public StoredResponse? Find(CacheKey key, IHeaderDictionary request) => _memory.Find(key, request);

    /// <summary>The responses in memory for a URL, the newest first.</summary>
    public ReadOnlySpan<StoredResponse> VariantsOf(ReadOnlySpan<char> url) => _memory.VariantsOf(url);

    /// <summary>The disk may have a response for the key. <see cref="LoadAsync"/> finds it.</summary>
    public bool IsOnDisk(CacheKey key) => KeyOnDisk(key) is not null;

    /// <summary>The newest response on the disk for the key that fits the request's headers. It is in memory afterwards.</summary>
    public async Task<StoredResponse?> LoadAsync(CacheKey key, IHeaderDictionary request)
    {
        if (KeyOnDisk(key) is not { } onDisk || await _disk!.FindAsync(onDisk, request) is not var (entry, response))
            return null;
        if (response.Freshness.Arrived > _options.TimeProvider.GetUtcNow().AddSeconds(1))
            return null;        // the wall clock was set back, so the age is unknown
        response = response with { Freshness = _options.Adjust(key, response.Status, response.Freshness) };
        var mayBeOfEndpoint = _options.Edge is null;      // laxer rules stored even a public one for a signed-in user
        if (response.IsLegacy && (mayBeOfEndpoint || Storability.MayBePersonalIfLegacy(response.Status, response.Freshness)))
        {
            _disk.Drop(entry);
            return null;
        }

        var isThere = _disk.IfStillThere(onDisk, entry, response, () => _memory.PutOldest(key, response));
        return isThere ? _memory.Find(key, request) ?? response : null;
    }

    /// <summary>The key's responses in memory for all requests, the newest first.</summary>
    public IReadOnlyList<StoredResponse> Variants(CacheKey key) => _memory.Variants(key);

    /// <summary>Stores the response in memory, in place of an older one with the same <c>Vary</c> values.</summary>
    public void Put(CacheKey key, StoredResponse response) => _memory.Put(key, response);

    /// <summary>Stores a complete response on the disk, if there is one.</summary>
    /// <param name="isWanted">False once the URL was purged.</param>
    public Task SaveAsync(CacheKey key, StoredResponse response, Func<bool> isWanted) =>
        _disk?.SaveAsync(key, response with { Freshness = response.Freshness.Shifted(-_options.Clock.Ahead) }, isWanted) ?? Task.CompletedTask;

    /// <returns>Whether there was a response for the key.</returns>
    public bool Remove(CacheKey key)
    {
        // The disk first: a response that is read from it at this moment enters the memory only if it is still there.
        var wasOnDisk = _disk?.Remove(key) == true;
        if (KeyOnDisk(key) is { } older)
            wasOnDisk |= _disk!.Remove(older);
        return _memory.Remove(key) || wasOnDisk;
    }

    /// <summary>Removes what a purge names.</summary>
    /// <param name="staleFrom">If given, responses in memory stay and are stale from then on.</param>
    /// <returns>The URLs that had responses. For a prefix or tag, only those in memory count.</returns>
    public int Purge(IReadOnlyList<PurgeTarget> targets, DateTimeOffset? staleFrom)
    {
        var count = 0;
        foreach (var target in targets)
        {
            if (target.Kind is PurgeKind.Url)
            {
                var key = new CacheKey(target.Text);
                var wasOnDisk = _disk?.Remove(key) == true;
                _disk?.RemoveAll(WidePurges.Around(key));
                count += _memory.Purge(target, staleFrom) > 0 || wasOnDisk ? 1 : 0;
                continue;
            }

            _disk?.RemoveAll(target);
            if (target.Kind is PurgeKind.Prefix)
                count += _memory.Purge(target, staleFrom);
        }

        // Tags have no index, so they share one search.
        return count + targets.Where(target => target.Kind is PurgeKind.Tag).GroupBy(target => target.Prefix, target => target.Tag!)
            .Sum(tags => _memory.Purge(new PurgeTarget(PurgeKind.Prefix, tags.Key), staleFrom, [.. tags]));
    }

    /// <summary>Waits until what was removed stays removed after a restart. False if the disk does not allow it.</summary>
    public Task<bool> SyncAsync() => _disk?.SyncAsync() ?? Task.FromResult(true);

    /// <inheritdoc cref="DiskStore.GiveWay"/>
    public bool GiveWay() => _disk?.GiveWay() == true;

    public void Dispose()
    {
        _process?.Dispose();
        _disk?.Dispose();
    }

    private CacheKey? KeyOnDisk(CacheKey key) => _disk is null ? null
        : _disk.Contains(key) ? key
        : key.WithoutHost is { } older && _disk.Contains(older) ? older
        : null;
}
