using System.Net;
using Actors.Edge.Fetching;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.HttpCache.Forwarding;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Serving;

/// <summary>The hosts and ports under which viewers reach a distribution in a network.</summary>
internal sealed class EdgeNames(NetworkNode node)
{
    private readonly Locations? _locations =
        node.Settings.LocationsFile is { } file ? new Locations(file, $"{NetworkSettings.Path}.locations") : null;

    private IReadOnlyList<EdgeAddress> Edges => node.Roster.Network.Edges;

    public IEnumerable<int> PlainPorts => Edges.Select(edge => edge.Viewers.Port);

    /// <param name="port">-1 for the default of the scheme.</param>
    public static string Server(string scheme, string host, int port) =>
        new UriBuilder(scheme, host, port).Uri.GetLeftPart(UriPartial.Authority);

    /// <summary>The host is one that the settings name. Its port counts if an edge listens there, or if a balancer has sent it.</summary>
    public Viewer ViewerOf(HttpRequest request, Site site, bool isByProxy)
    {
        var asked = new HostString(request.Headers.Host.ToString());
        var name = asked.Host.TrimEnd('.').ToLowerInvariant() is var plain && site.Settings.HasHost(plain) ? plain : site.Host;
        return asked.Port is > 0 and <= ushort.MaxValue and int port
            && (isByProxy || Edges.Any(edge => PortOf(edge, request) == port))
                ? Viewer.Of(request, new HostString(name, port))
                : Viewer.Of(request, new HostString(name));
    }

    /// <summary>A redirected request was signed for the distribution's own host name, with the port of any edge.</summary>
    public IEnumerable<string> SignedServers(HttpRequest request, Site site) => IsByEdgeName(request, site)
        ? Edges.Select(edge => PortOf(edge, request)).OfType<int>().Distinct()
            .Select(port => Server(request.Scheme, site.Host, port))
        : [ViewerGate.ServerOf(request)];

    /// <summary>For a page or a manifest: its URL at an edge in the viewer's region. The viewer then loads the rest from there.</summary>
    public string? NearerUrl(HttpRequest request, Site site, Signature? signature)
    {
        var isEntry = request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal)
            || Behavior.IsManifest(request.Path.Value);
        if (!isEntry || !HttpMethods.IsGet(request.Method) || IsByEdgeName(request, site)
            || (signature is not null && !(signature.IsInUrl && request.Host.Host == site.Host)))
            return null;
        var address = request.HttpContext.Connection.RemoteIpAddress;
        var regions = RegionsOf(address);
        if (regions.Contains(node.Settings.Region))
            return null;
        var near = node.Edges.All.Where(edge => edge.TakesWork && regions.Contains(edge.Address.Region))
            .Where(edge => PortOf(edge.Address, request) is not null);
        return Owners.ByWeight(near, $"{address}") is { } best
            ? Server(request.Scheme, $"{site.Id}.{best.Name}.{node.Settings.Domain}", PortOf(best.Address, request)!.Value)
                + ViewerGate.RawTarget(request)
            : null;
    }

    public Task RenewLocationsAsync()
    {
        try
        {
            _locations?.Renew();
        }
        catch (ConfigurationException e)
        {
            node.Log.LogWarning("{Reason}; the edge keeps the earlier content", e.Message);
        }

        return Task.CompletedTask;
    }

    /// <summary>The request came by <c>ID.EDGE.DOMAIN</c>. This name also marks a request that was redirected.</summary>
    private static bool IsByEdgeName(HttpRequest request, Site site) =>
        request.Host.Host.TrimEnd('.').ToLowerInvariant() is var host && host != site.Host && !site.Settings.HasHost(host);

    private static int? PortOf(EdgeAddress edge, HttpRequest request) => request.IsHttps ? edge.Tls?.Port : edge.Viewers.Port;

    private string[] RegionsOf(IPAddress? viewer)
    {
        var edges =
            from edge in node.Edges.All
            where edge.TakesWork
            from published in edge.Address.Published
            select (edge.Address.Region, EdgeHosts.Publishable(published.Host));
        if (node.Settings.Networks.RegionOf(viewer) is { } written)
            return [written];
        return viewer is null || _locations is null ? [] : _locations.NearestRegions(viewer, edges, node.Settings.Places, out _);
    }
}
