using System.Net;
using System.Text.RegularExpressions;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Forwarding;

/// <summary>The balancers in front of an edge. Only they may say who the viewer is.</summary>
internal sealed partial class TrustedProxies(IPNetwork[] networks)
{
    public static readonly TrustedProxies None = new([]);

    public bool Contains(IPAddress? address) => address is not null
        && Array.Exists(networks, network => network.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));

    /// <summary>Gives a balancer's request the address, scheme and host of its viewer.</summary>
    /// <returns>False if the request does not come from a balancer.</returns>
    public bool Unwrap(HttpRequest request)
    {
        var connection = request.HttpContext.Connection;
        if (!Contains(connection.RemoteIpAddress))
            return false;

        // Each proxy appends its client. All that stands before the viewer's address is the viewer's own claim.
        foreach (var hop in LastFirst(request, "X-Forwarded-For"))
        {
            if (!Contains(connection.RemoteIpAddress) || !IPEndPoint.TryParse(hop, out var client))
                break;
            connection.RemoteIpAddress = client.Address;
        }

        if (LastFirst(request, "X-Forwarded-Proto").First().ToLowerInvariant() is ("http" or "https") and var scheme)
            request.Scheme = scheme;
        if (LastFirst(request, "X-Forwarded-Host").First() is var host && Host().IsMatch(host))
            request.Headers.Host = host;
        foreach (var name in request.Headers.Keys.Where(EndToEnd.IsRewriting).ToArray())
            request.Headers.Remove(name);
        return true;
    }

    /// <summary>Quotes mean nothing here, so that a viewer's open quote cannot hide what a proxy has appended.</summary>
    private static IEnumerable<string> LastFirst(HttpRequest request, string name) =>
        Enumerable.Reverse(request.Headers[name].ToString().Split(',', StringSplitOptions.TrimEntries));

    [GeneratedRegex(@"^([A-Za-z0-9._-]{1,254}|\[[0-9A-Fa-f:.]{2,45}\])(:[0-9]{1,5})?\z")]
    private static partial Regex Host();
}
