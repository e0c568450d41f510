using System.Net;

namespace Actors.Edge.Settings;

/// <param name="Network">Such as <c>192.0.2.0/24</c>.</param>
internal sealed record RegionNetwork(string Network, string Region);

/// <summary>Finds the region of a viewer by its address. The narrowest network counts.</summary>
internal sealed class RegionTable(IReadOnlyList<RegionNetwork> rows)
{
    private readonly (IPNetwork Network, string Region)[] _networks =
        [.. rows.Select(row => (Network: IPNetwork.Parse(row.Network), row.Region)).OrderByDescending(row => row.Network.PrefixLength)];

    public IReadOnlyList<RegionNetwork> Rows => rows;

    public string? RegionOf(IPAddress? address) => address is null ? null : Array.Find(_networks, row => row.Network.Contains(address)).Region;

    /// <summary>How many bits of an address in the subnet decide its region. More than its own if a network divides it.</summary>
    public int ScopeOf(IPNetwork subnet) =>
        Math.Max(subnet.PrefixLength, Array.Find(_networks, row => subnet.Contains(row.Network.BaseAddress)).Network.PrefixLength);
}
