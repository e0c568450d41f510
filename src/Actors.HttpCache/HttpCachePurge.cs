using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;

namespace Actors.HttpCache;

/// <summary>Removes responses from the cache before their time. Get it from the application's services.</summary>
public sealed class HttpCachePurge
{
    private readonly Fetches _fetches;
    private readonly ResponseStore _store;
    private readonly HttpCacheOptions _options;

    internal HttpCachePurge(Fetches fetches, ResponseStore store, HttpCacheOptions options) => (_fetches, _store, _options) = (fetches, store, options);

    /// <summary>Removes the responses of one URL, of all URLs with the same beginning, or with the same tag. A response that is still arriving is not stored either.</summary>
    /// <param name="target">
    /// A URL as clients request it, such as <c>http://shop.test/a?b=1</c>; with <c>*</c> at its end, all that begin so. Or <c>tag:NAME</c> for the
    /// responses that have the name in their header <c>Cache-Tag</c> or <c>Surrogate-Key</c>.
    /// </param>
    /// <param name="soft">Responses in memory stay and are stale, so that they can answer while the origin is asked or fails.</param>
    /// <returns>The number of URLs that had stored responses; for more than one URL, of those in memory.</returns>
    /// <exception cref="ArgumentException">The target is neither an absolute HTTP URL nor a tag.</exception>
    /// <exception cref="IOException">The disk takes no writes, so that purged responses may come back after a restart.</exception>
    public async Task<int> PurgeAsync(string target, bool soft = false)
    {
        var purge = PurgeTarget.Parse(target);
        DateTimeOffset? staleFrom = soft ? _options.Clock.Now : null;
        var count = _fetches.Purge(purge, staleFrom);
        if (purge.Kind == PurgeKind.Url)
            count = Math.Max(count, _fetches.Purge(purge.OfParts(), staleFrom));
        _options.Events.OnPurged?.Invoke(target);
        return await _store.SyncAsync() ? count : throw new IOException($"{target} is purged, but its responses may come back after a restart: the disk takes no writes.");
    }
}
