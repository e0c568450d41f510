using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;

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
    public Task<int> PurgeAsync(string target, bool soft = false) => PurgeAllAsync([target], soft);

    /// <summary>Purges several targets, with one search for all tags and one sync of the disk.</summary>
    /// <param name="targets">Each as for <see cref="PurgeAsync"/>. If one is wrong, nothing is purged.</param>
    /// <param name="soft">Responses in memory stay and are stale.</param>
    /// <inheritdoc cref="PurgeAsync"/>
    public async Task<int> PurgeAllAsync(IReadOnlyList<string> targets, bool soft = false)
    {
        ArgumentNullException.ThrowIfNull(targets);
        var purges = targets.Select(PurgeTarget.Parse).SelectMany(WithIndex).SelectMany(WithSources);
        var count = _fetches.Purge([.. purges], soft ? _options.Clock.Now : null);
        foreach (var target in targets)
            _options.Events.OnPurged?.Invoke(target);
        if (await _store.SyncAsync())
            return count;
        var what = targets is [var only] ? only : "Each target";
        throw new IOException($"{what} is purged, but its responses may come back after a restart: the disk takes no writes.");
    }

    private PurgeTarget[] WithSources(PurgeTarget target) => [target, .. _options.Edge?.SourcesOf(target) ?? []];

    private PurgeTarget[] WithIndex(PurgeTarget target) =>
        target.Kind is PurgeKind.Url && _options.Edge?.IndexOf(new CacheKey(target.Text)) is { } index
            ? [target, new PurgeTarget(PurgeKind.Url, index)]
            : [target];
}
