using Actors.Edge.Following;
using Actors.HttpCache;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>Answers the cache's questions from the present settings of the edge.</summary>
internal sealed class EdgeRules(Follower follower) : IEdgeRules
{
    public HttpCacheBehavior? BehaviorFor(CacheKey key) =>
        follower.Sites.Find(key.Url.AsSpan(Site.KeyScheme.Length..key.Url.IndexOf('.', StringComparison.Ordinal)))?.RouteOf(key.Path).Behavior.Cache;

    public long TrustedFrom(HttpContext request) => Visit.Of(request).TrustedFrom ?? long.MinValue;

    public int TierOf(HttpContext request) => (int)Visit.Of(request).Role;

    public IHitRoute? RouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target)
    {
        var sites = follower.Sites;
        return sites.AtHost(host.IndexOf(':') is >= 0 and var port ? host[..port] : host)?.RouteOf(target) is { Behavior: { SignedBy: null, Redirects: false, Cache.IsCached: true } } route
            && (!route.Site.Settings.Asks || (follower.HasLease && follower.Sites == sites))
            ? route
            : null;
    }
}
