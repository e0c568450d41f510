using System.Net;
using Actors.Hosting;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>For a machine with several addresses, or with a public one that is not its own. An empty list changes nothing.</summary>
/// <param name="Listen">Where the ports for viewers are opened.</param>
/// <param name="PeersListen">Where the port for peers is opened.</param>
/// <param name="Publish">What DNS names.</param>
internal sealed record EdgeHosts(IReadOnlyList<IPAddress> Listen, IReadOnlyList<IPAddress> PeersListen, IReadOnlyList<IPAddress> Publish)
{
    public static readonly EdgeHosts None = new([], [], []);

    /// <param name="mayLeaveLoopback">The port for peers is protected, or may be open.</param>
    public static EdgeHosts Read(SettingsBlock block, bool mayLeaveLoopback)
    {
        var hosts = new EdgeHosts(Own("listen"), Own("peers-listen"), Addresses("publish", Publishable));
        if (hosts.Publish.CountBy(address => address.AddressFamily).Any(family => family.Value > 1))
            throw block.Fault("publish", "has two addresses of one kind: write at most one for IPv4 and one for IPv6");
        foreach (var host in hosts.PeersListen.Select(address => address.ToString()))
            Listening.RequireAllowed($"{block.Path}.peers-listen", host, host, mayLeaveLoopback);
        return hosts;

        // A port cannot be opened again at an address that a wildcard covers. That of IPv6 covers IPv4 too.
        IPAddress[] Own(string key) => Addresses(key, Parse) switch
        {
            var all when all.Contains(IPAddress.IPv6Any) => [IPAddress.IPv6Any],
            var all when all.Contains(IPAddress.Any) =>
                [IPAddress.Any, .. all.Where(ip => ip.AddressFamily != IPAddress.Any.AddressFamily)],
            var all => all,
        };

        IPAddress[] Addresses(string key, Func<string, IPAddress?> parse) => [.. block.Words(key).Select(text => parse(text)
            ?? throw block.Fault(key, $"has '{text}': write IP addresses of the machine, such as [\"192.0.2.1\", \"2001:db8::1\"]"))
            .Distinct()];
    }

    /// <summary>Null unless the text is an IP address that others can connect to.</summary>
    public static IPAddress? Publishable(string text) => new NodeAddress(text, 1).IsWildcard ? null : Parse(text);

    /// <summary>The address's port at each of the hosts, or the address itself if there are none.</summary>
    public static IEnumerable<NodeAddress> At(IReadOnlyList<IPAddress> hosts, NodeAddress address) =>
        hosts.Select(host => address with { Host = host.ToString() }).DefaultIfEmpty(address);

    /// <summary>.NET alone would also take <c>8090</c> and <c>[::1]:8090</c>.</summary>
    private static IPAddress? Parse(string text) => NodeAddress.TryParseHost(text, out var host, out _)
        && IPAddress.TryParse(host, out var address) && (host == text || text.Contains(':', StringComparison.Ordinal)) ? address : null;
}
