using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>What a successful unsafe request makes worthless (RFC 9111, section 4.4).</summary>
internal static class Invalidation
{
    public static bool IsSafe(string method) => method is "GET" or "HEAD" or "OPTIONS" or "TRACE";

    public static IEnumerable<CacheKey> By(string method, CacheKey target, int status, IHeaderDictionary response)
    {
        if (IsSafe(method) || status is < 200 or >= 400)
            yield break;
        yield return target;
        if (!Uri.TryCreate(target.Url, UriKind.Absolute, out var own))
            yield break;
        foreach (var reference in new[] { response.Location, response.ContentLocation })
        {
            // Another server's URLs are not for this one to invalidate.
            if (reference.Count == 1 && Uri.TryCreate(own, HeaderText.Decode(reference.ToString()), out var url)
                && (url.Scheme, url.Host, url.Port) == (own.Scheme, own.Host, own.Port))
                yield return new CacheKey(string.Concat(CacheKey.Of(url).Url, target.HostPart));
        }
    }
}
