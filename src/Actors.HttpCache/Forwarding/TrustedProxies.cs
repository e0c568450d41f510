using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Forwarding;

/// <summary>The balancers in front of an edge. Only they may say who the viewer is.</summary>
internal sealed partial class TrustedProxies(IPNetwork[] networks)
{
    public static readonly TrustedProxies None = new([]);

    /// <summary>Stands for a viewer whose address a balancer has not given readably. No host has it, so it has no rights.</summary>
    public static readonly IPAddress UnknownViewer = IPAddress.Any;

    public static readonly IReadOnlyList<string> AllHeaders = ["X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host"];

    public IReadOnlyList<IPNetwork> Networks => networks;

    /// <summary>A balancer passes on the headers that it does not set, so these may be the viewer's own.</summary>
    public IReadOnlyList<string> IgnoredHeaders { get; init; } = [];

    /// <summary>The balancers only pass on TCP. A request has its viewer's address then, also one inside the networks.</summary>
    public bool SetNoHeaders { get; init; }

    /// <summary>The headers of a request from this address are those of a balancer.</summary>
    public bool Believes(IPAddress? address) => !SetNoHeaders && Contains(address);

    public bool Contains(IPAddress? address) => address is not null
        && Array.Exists(networks, network => network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));

    /// <summary>Gives a balancer's request the address, scheme and host of its viewer.</summary>
    /// <returns>False if the request does not come from a balancer.</returns>
    public bool Unwrap(HttpRequest request)
    {
        var connection = request.HttpContext.Connection;
        if (!Believes(connection.RemoteIpAddress))
            return false;
        foreach (var name in IgnoredHeaders)
            request.Headers.Remove(name);

        // Without the header, the request may be the balancer's own.
        if (request.Headers.ContainsKey("X-Forwarded-For"))
            connection.RemoteIpAddress = ViewerAmong(LastFirst(request, "X-Forwarded-For"));
        if (LastFirst(request, "X-Forwarded-Proto").First().ToLowerInvariant() is ("http" or "https") and var scheme)
            request.Scheme = scheme;
        if (LastFirst(request, "X-Forwarded-Host").First() is var host && Host().IsMatch(host))
            request.Headers.Host = host;
        foreach (var name in request.Headers.Keys.Where(EndToEnd.IsRewriting).ToArray())
            request.Headers.Remove(name);
        HarmlessHeaders.MarkAsByProxy(request.Headers);
        return true;
    }

    /// <summary>Each proxy appends its client. All that stands before the viewer's address is the viewer's own claim.</summary>
    private IPAddress ViewerAmong(IEnumerable<string> hops)
    {
        IPAddress? viewer = null;
        foreach (var hop in hops)
        {
            viewer = AddressOf(hop);
            if (!Contains(viewer))
                break;
        }

        return viewer ?? UnknownViewer;
    }

    /// <summary>The parser would also take <c>10.1</c> and <c>012.0.0.1</c>, as 10.0.0.1.</summary>
    private static IPAddress? AddressOf(string hop)
    {
        if (!IPEndPoint.TryParse(hop, out var client))
            return null;
        var isPlain = client.AddressFamily is AddressFamily.InterNetworkV6 || hop.Split(':')[0] == client.Address.ToString();
        return isPlain ? client.Address : null;
    }

    /// <summary>Quotes mean nothing here, so that a viewer's open quote cannot hide what a proxy has appended.</summary>
    private static IEnumerable<string> LastFirst(HttpRequest request, string name) =>
        Enumerable.Reverse(request.Headers[name].ToString().Split(',', StringSplitOptions.TrimEntries));

    [GeneratedRegex(@"^([A-Za-z0-9._-]{1,254}|\[[0-9A-Fa-f:.]{2,45}\])(:[0-9]{1,5})?\z")]
    private static partial Regex Host();
}
