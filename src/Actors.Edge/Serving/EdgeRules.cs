using Actors.Edge.Following;
using Actors.HttpCache;
using Actors.HttpCache.Values;

namespace Actors.Edge.Serving;

/// <summary>Answers the cache's questions from the present settings of the edge.</summary>
internal sealed class EdgeRules(Follower follower) : IEdgeRules
{
    public HttpCacheBehavior? BehaviorFor(CacheKey key) =>
        follower.Sites.Find(key.Url.AsSpan(Site.KeyScheme.Length..key.Url.IndexOf('.', StringComparison.Ordinal)))?.BehaviorFor(key.Path);

    public IHitRoute? RouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target, bool isHttps)
    {
        var sites = follower.Sites;
        return sites.AtHost(host.IndexOf(':') is >= 0 and var port ? host[..port] : host)?.HitRouteOf(host, target, isHttps)
            is { } route && (!route.Site.Settings.Asks || (follower.HasLease && follower.Sites == sites))
            ? route
            : null;
    }
}
