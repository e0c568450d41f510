using System.IO.Enumeration;
using Actors.Edge.Fetching;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Serving;

/// <summary>Checks a viewer's request before the cache sees it, and removes the parts that are not for the cache or the origin.</summary>
internal sealed class ViewerGate(NetworkNode node)
{
    /// <summary>Some origins read these as another path than the edge does.</summary>
    private static readonly string[] Ambiguous = ["//", "%2F", "%5C", ";"];

    /// <returns>Null when the request may pass.</returns>
    public OwnAnswer? Admit(HttpRequest request, Route route, Sites sites, bool hasLease)
    {
        var behavior = route.Behavior;
        if (Array.Exists(route.Site.Routes, other => other.Behavior.SignedBy is not null) && !HasPlainPath(request, route))
            return new(403, "This distribution has private paths, so a path may not contain .., //, %2F, %5C, a semicolon or needless escapes.");
        var signature = behavior.SignedBy is null ? null : new Signature(request);
        if (signature?.Refusal(SignedUrls(request, route.Site, signature), request.HttpContext.Connection.RemoteIpAddress, node.Time.GetUtcNow(), id => sites.Key(id, behavior.SignedBy!)) is { } refusal)
            return new(403, refusal);
        if (signature is not null && route.Site.Settings.Asks && !hasLease)
            return new(503, "This edge is cut off, so it does not know whether the key is still valid.", ("Retry-After", "1"));
        if (!behavior.Methods.Contains(request.Method))
            return new(405, $"This path allows {string.Join(", ", behavior.Methods)}.", ("Allow", string.Join(", ", behavior.Methods)));
        if (behavior.Redirects && (signature is null || (signature.IsInUrl && request.Host.Host == route.Site.Host)) && NearerUrl(request, route.Site) is { } url)
            return new(307, "Another edge is nearer.", ("Location", url));
        request.QueryString = signature?.OtherQuery ?? request.QueryString;
        Clean(request, behavior);
        return null;
    }

    /// <summary>The host is one that the settings name. Its port counts if an edge listens there, or if a balancer has sent it.</summary>
    public Viewer ViewerOf(HttpRequest request, Site site, bool isByProxy)
    {
        var asked = new HostString(request.Headers.Host.ToString());
        var name = asked.Host.TrimEnd('.').ToLowerInvariant() is var plain && site.Settings.Hosts.Contains(plain) ? plain : site.Host;
        return asked.Port is > 0 and <= ushort.MaxValue and int port
            && (isByProxy || node.Settings.Edges.Any(edge => PortOf(edge, request) == port))
                ? Viewer.Of(request, new HostString(name, port))
                : Viewer.Of(request, new HostString(name));
    }

    private static void Clean(HttpRequest request, Behavior behavior)
    {
        behavior.Cache.Apply(request);
        request.Headers.Remove(PeerRequest.Header);
        if (behavior.Cache.IsCached)
        {
            // A viewer's reload must not reach the origin.
            request.Headers.Remove("Cache-Control");
            request.Headers.Remove("Pragma");
        }

        var filter = behavior.CookiesFor(request.Method);
        var cookies = string.Join("; ", CookieFilter.CookiesOf(request).Where(filter.Passes).Where(cookie => !Signature.IsCookie(cookie)));
        request.Headers.Cookie = cookies.Length > 0 ? cookies : null;
    }

    private static string RawPath(HttpRequest request) => request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];

    /// <summary>The origin decodes the path. The decoded path must need the same keys as the path that chose the route.</summary>
    private static bool HasPlainPath(HttpRequest request, Route route) =>
        Uri.UnescapeDataString(RawPath(request)) == request.Path.Value && !Ambiguous.Any(UrlText.Of(request).Split('?')[0].Contains)
        && route.Site.Settings.Behaviors.First(other => FileSystemName.MatchesSimpleExpression(Uri.UnescapeDataString(other.Cache.Path), request.Path.Value, ignoreCase: false)).SignedBy == route.Behavior.SignedBy;

    /// <summary>The request came by <c>ID.EDGE.DOMAIN</c>. This name also marks a request that was redirected.</summary>
    private static bool IsByEdgeName(HttpRequest request, Site site) =>
        request.Host.Host.TrimEnd('.').ToLowerInvariant() is var host && host != site.Host && !site.Settings.Hosts.Contains(host);

    private static int? PortOf(EdgeAddress edge, HttpRequest request) => request.IsHttps ? edge.Tls?.Port : edge.Viewers.Port;

    private static string Server(HttpRequest request, string host, int port) => new UriBuilder(request.Scheme, host, port).Uri.GetLeftPart(UriPartial.Authority);

    /// <summary>A redirected request was signed for the distribution's own host name, with the port of any edge.</summary>
    private IEnumerable<string> SignedUrls(HttpRequest request, Site site, Signature signature)
    {
        var servers = IsByEdgeName(request, site)
            ? node.Settings.Edges.Select(edge => PortOf(edge, request)).OfType<int>().Distinct().Select(port => Server(request, site.Host, port))
            : [$"{request.Scheme}://{request.Host.ToUriComponent()}"];
        return servers.Select(server => server + RawPath(request) + signature.OtherQuery.Value);
    }

    /// <summary>For a page or a manifest: its URL at an edge in the viewer's region. The viewer then loads the rest from there.</summary>
    private string? NearerUrl(HttpRequest request, Site site)
    {
        var isEntry = request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal) || Path.GetExtension(request.Path.Value) is ".m3u8" or ".mpd";
        var region = node.Settings.Networks.RegionOf(request.HttpContext.Connection.RemoteIpAddress);
        if (!isEntry || !HttpMethods.IsGet(request.Method) || region == node.Settings.Region || IsByEdgeName(request, site))
            return null;
        var near = node.Edges.Live.Where(edge => edge.Address.Region == region && PortOf(edge.Address, request) is not null);
        return Owners.InOrder(near, $"{request.HttpContext.Connection.RemoteIpAddress}").FirstOrDefault() is { } best
            ? Server(request, $"{site.Id}.{best.Name}.{node.Settings.Domain}", PortOf(best.Address, request)!.Value) + (RawPath(request) is ['/', ..] raw ? raw + request.QueryString : UrlText.Of(request))
            : null;
    }
}
