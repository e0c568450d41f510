using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache;

/// <summary>The decisions that a delivery network makes for the cache of one edge. They may change while the cache runs.</summary>
internal interface IEdgeRules
{
    HttpCacheBehavior? BehaviorFor(CacheKey key);

    /// <summary>A timestamp. A response that was fetched earlier may answer this request only after the origin has confirmed it.</summary>
    long TrustedFrom(HttpContext request);

    /// <summary>How near to the origin a request is. A request joins no fetch of a lower tier, because that fetch may be waiting for the request's sender.</summary>
    int TierOf(HttpContext request);

    /// <summary>Null if the server must see the request, even when its response is stored.</summary>
    IHitRoute? RouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target);
}

/// <summary>Paths for which a stored response may be sent without further checks.</summary>
internal interface IHitRoute
{
    /// <summary>Stands in the key in place of the scheme and host. At most 64 characters.</summary>
    string KeyPrefix { get; }

    void CountHit();
}
