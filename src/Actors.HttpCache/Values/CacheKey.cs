using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>What a response is stored under: the whole URL with scheme and query. Requests that differ in it never share a response.</summary>
internal readonly record struct CacheKey(string Url)
{
    /// <summary>In a CDN, the viewer's host follows the URL. So each host has its own copies, and a purge of the URL covers all.</summary>
    public const string HostMark = "#@";

    /// <summary>The mark and the host. Empty for a key without them.</summary>
    public ReadOnlySpan<char> HostPart
    {
        get
        {
            if (Url.IndexOf('#', StringComparison.Ordinal) is not (>= 0 and var start) || !Url.AsSpan(start).StartsWith(HostMark))
                return [];
            return Url.IndexOf('#', start + 1) is >= 0 and var end ? Url.AsSpan(start..end) : Url.AsSpan(start);
        }
    }

    /// <summary>The key under which 0.2.0 has stored the copies for all hosts. Null for a key without a host.</summary>
    public CacheKey? WithoutHost =>
        HostPart.IsEmpty ? null : new CacheKey(Url.Remove(Url.IndexOf('#', StringComparison.Ordinal), HostPart.Length));

    /// <summary>Of the URL, without the query and what names a part.</summary>
    public ReadOnlySpan<char> Path
    {
        get
        {
            var path = Url.AsSpan(Url.IndexOf('/', Url.IndexOf("://", StringComparison.Ordinal) + 3));
            return path.IndexOfAny('?', '#') is > 0 and var end ? path[..end] : path;
        }
    }

    public static CacheKey Of(HttpRequest request) => Of(request.Scheme, request.Host, UrlText.Of(request));

    public static CacheKey Of(Uri url) => Of(url.Scheme, HostString.FromUriComponent(url), UrlText.Of(url));

    /// <summary>Of what is known about a large object whose parts are stored by themselves. No client's URL contains a <c>#</c>.</summary>
    public CacheKey OfParts() => new(Url + "#");

    /// <summary>A part of a large object.</summary>
    public bool IsPart => Url.IndexOf('#', StringComparison.Ordinal) is >= 0 and var end && end < Url.Length - 1;

    /// <param name="tag">The strong validator of the object.</param>
    public CacheKey OfPart(string tag, long index) => new(string.Create(CultureInfo.InvariantCulture, $"{Url}#{tag}{index}"));

    /// <summary>The spelling of a host in a key.</summary>
    public static string HostOf(string scheme, HostString host)
    {
        var isDefaultPort = host.Port is null || host.Port == (scheme == "https" ? 443 : 80);
        return (isDefaultPort ? new HostString(host.Host) : host).ToUriComponent().ToLowerInvariant();
    }

    private static CacheKey Of(string scheme, HostString host, string target) => new($"{scheme}://{HostOf(scheme, host)}{target}");
}
