using Actors.Edge.Settings;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>Finds the servers from which the edge's own redirects lead to a request. A signature for them holds for the request.</summary>
/// <remarks>Only the scheme and the host may change. With another path, a new rule could let old signatures open other objects.</remarks>
/// <param name="host">Of the request, in lower case and without a port.</param>
/// <param name="isUpgraded">The request has TLS, and <c>https-only</c> would have sent it there.</param>
internal sealed class RedirectSources(HttpRequest request, string host, string path, bool isUpgraded)
{
    /// <summary>A wrong signature is checked for each server.</summary>
    private const int MaxHosts = 8;

    /// <param name="plainPorts">Where edges listen without TLS.</param>
    public IEnumerable<string> In(UrlRules redirects, IEnumerable<int> plainPorts)
    {
        string[] schemes = request.IsHttps ? [Uri.UriSchemeHttps, Uri.UriSchemeHttp] : [Uri.UriSchemeHttp];
        var sources = schemes.SelectMany(scheme => redirects.Hosts
            .Where(source => LeadsHere(redirects.Find(source, path), new Uri($"{scheme}://{source}")))
            .Take(MaxHosts).Select(source => (Scheme: scheme, Host: source)));
        foreach (var (scheme, source) in isUpgraded ? sources.Prepend((Uri.UriSchemeHttp, host)) : sources)
        {
            var ports = scheme == request.Scheme ? [request.Host.Port ?? -1] : plainPorts;
            foreach (var server in ports.Prepend(-1).Select(port => EdgeNames.Server(scheme, source, port)).Distinct())
                yield return server;
        }
    }

    private bool LeadsHere(UrlRule? rule, Uri from)
    {
        if (rule?.LocationOf(path, "") is not { } location || !location.EndsWith(path, StringComparison.Ordinal))
            return false;
        return Uri.TryCreate(from, location[..^path.Length] + "/", out var server) && server.PathAndQuery == "/"
            && server.Host == host && (server.Scheme == request.Scheme || isUpgraded);
    }
}
