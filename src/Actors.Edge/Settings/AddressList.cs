using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>A set of networks. A search takes one look-up for each length of a prefix, however many networks there are.</summary>
internal sealed class AddressList
{
    private readonly HashSet<(UInt128 Prefix, int Length)> _networks;
    private readonly ILookup<bool, int> _lengths;       // true for IPv4

    public AddressList(IReadOnlyList<IPNetwork> networks)
    {
        Networks = networks;
        _networks = [.. networks.Select(network => (PrefixOf(network.BaseAddress, LengthOf(network)), LengthOf(network)))];
        _lengths = networks.Select(network => (IsV4: IsV4(network.BaseAddress), Length: LengthOf(network))).Distinct()
            .ToLookup(kind => kind.IsV4, kind => kind.Length);
    }

    public IReadOnlyList<IPNetwork> Networks { get; }

    /// <returns>Null for <c>all</c>.</returns>
    public static AddressList? Read(SettingsBlock block, string key) => block.Words(key) switch
    {
        ["all"] => null,
        ["none"] => new AddressList([]),
        _ => new AddressList(ForwardingSettings.ReadNetworks(block, key)),
    };

    /// <summary>A socket for both kinds shows an IPv4 address as one of IPv6.</summary>
    public static bool IsV4(IPAddress address) => address.AddressFamily is AddressFamily.InterNetwork || address.IsIPv4MappedToIPv6;

    /// <summary>The first bits of an address in its IPv6 form.</summary>
    public static UInt128 PrefixOf(IPAddress address, int length)
    {
        Span<byte> bytes = stackalloc byte[16];
        address.MapToIPv6().TryWriteBytes(bytes, out _);
        return length == 0 ? 0 : BinaryPrimitives.ReadUInt128BigEndian(bytes) >> (128 - length);
    }

    public bool Contains(IPAddress? address) =>
        address is not null && _lengths[IsV4(address)].Any(length => _networks.Contains((PrefixOf(address, length), length)));

    /// <summary>One network of the list has all addresses of <paramref name="network"/>.</summary>
    public bool Covers(IPNetwork network) => _lengths[IsV4(network.BaseAddress)]
        .Any(length => length <= LengthOf(network) && _networks.Contains((PrefixOf(network.BaseAddress, length), length)));

    /// <summary>The networks that are in both lists. Of two networks that overlap, one contains the other.</summary>
    public IEnumerable<IPNetwork> Intersect(AddressList other) => Networks.Where(other.Covers).Union(other.Networks.Where(Covers));

    private static int LengthOf(IPNetwork network) =>
        network.PrefixLength + (network.BaseAddress.AddressFamily is AddressFamily.InterNetwork ? 96 : 0);
}
