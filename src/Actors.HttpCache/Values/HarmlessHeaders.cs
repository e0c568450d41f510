using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>The request headers that browsers, players and proxies send by themselves. Any other header may say who the user is.</summary>
internal static class HarmlessHeaders
{
    private static readonly HashSet<string> Names = new(StringComparer.OrdinalIgnoreCase)
    {
        VaryKey.Site, "Host", "Accept", "Accept-Charset", "Accept-Encoding", "Accept-Language", "User-Agent", "Referer", "Origin",
        "Cache-Control", "Pragma", "Range", "If-Range", "If-None-Match", "If-Modified-Since", "Priority", "Upgrade-Insecure-Requests",
        "DNT", "Sec-GPC", "Save-Data", "Purpose", "Sec-Purpose", "Alt-Used", "Icy-MetaData", "X-Playback-Session-Id",
        "Via", "CDN-Loop", "traceparent", "tracestate", "X-Request-ID", "X-Amzn-Trace-Id", "X-Cloud-Trace-Context",
    };

    /// <summary>No answer to this request is for one user alone, unless it says so.</summary>
    public static bool AreAllOf(IHeaderDictionary request) => request.Keys.All(IsHarmless);

    /// <summary>Each header that the origin has seen is harmless, or in the key of its response.</summary>
    public static bool AreAllOutsideKey(IHeaderDictionary request, IHeaderDictionary response)
    {
        var isForOneSite = response.AccessControlAllowOrigin is { Count: > 0 } allowed && allowed == request.Origin;
        return request.Keys.All(name => IsHarmless(name) || IsInKey(name)) && (!isForOneSite || IsInKey("Origin"));

        bool IsInKey(string name) => HeaderList.Split(response.Vary).Contains(name, StringComparer.OrdinalIgnoreCase);
    }

    public static bool IsHarmless(string name) => Names.Contains(name)
        || name.StartsWith("Sec-Fetch-", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("Sec-CH-", StringComparison.OrdinalIgnoreCase)
        || EndToEnd.EndsHere(name);
}
