using Actors.Edge.Signing;
using Actors.HttpCache.Forwarding;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>What differs between a single edge and an edge of a network. <see cref="SiteServer"/> does the rest for both.</summary>
internal interface IEdge
{
    /// <summary>Marks the requests to origins in the header <c>CDN-Loop</c> (RFC 8586).</summary>
    string LoopMark { get; }

    /// <summary>The edge knows its distributions.</summary>
    bool IsReady { get; }

    int? TlsPort { get; }

    /// <summary>The ports without TLS from which <c>https-only</c> leads to this edge.</summary>
    IEnumerable<int> PlainPorts { get; }

    /// <returns>Null if no distribution has the host of the request.</returns>
    Arrival? Arrive(HttpRequest request, bool isByProxy);

    /// <summary>The beginnings with which the request's URL may have been signed, such as <c>https://shop.test</c>.</summary>
    IEnumerable<string> SignedServers(HttpRequest request, Site site) => [ViewerGate.ServerOf(request)];

    /// <returns>Null unless another edge should answer.</returns>
    string? NearerUrl(HttpRequest request, Site site, Signature? signature) => null;

    /// <param name="target">The path and query, as they are in the key.</param>
    Visit Visit(HttpRequest request, Arrival arrival, Route route, string target);
}

/// <summary>What an edge knows when a request arrives. It is read once, so that no request sees a mixture of settings.</summary>
/// <param name="KeyOf">Finds a signing key by its id and group.</param>
/// <param name="TrustedFrom">Null with a lease. See <see cref="Following.Follower.TrustedFrom"/>.</param>
internal sealed record Arrival(Site Site, Viewer Viewer, Func<string, string, PemKey?> KeyOf, long? TrustedFrom = null);
