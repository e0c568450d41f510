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
            .Where(source => LeadsHere(redirects, new Uri($"{scheme}://{source}")))
            .Take(MaxHosts).Select(source => (Scheme: scheme, Host: source)));
        foreach (var (scheme, source) in isUpgraded ? sources.Prepend((Uri.UriSchemeHttp, host)) : sources)
        {
            var ports = scheme == request.Scheme ? [request.Host.Port ?? -1] : plainPorts;
            foreach (var server in ports.Prepend(-1).Select(port => EdgeNames.Server(scheme, source, port)).Distinct())
                yield return server;
        }
    }

    private bool LeadsHere(UrlRules redirects, Uri from)
    {
        for (var hops = 0; hops < MaxHosts && redirects.Find(from.Host, path)?.ServerFor(path) is { } server; hops++)
        {
            from = new Uri(from, server);
            if (from.Host == host)
                return from.Scheme == request.Scheme || isUpgraded;
        }

        return false;
    }
}
