using System.Buffers.Binary;
using System.Net;
using System.Text;

namespace Actors.Tests.NodeTests;

/// <summary>Writes a small file in MaxMind's format, for IPv4 and IPv6, with records of 32 bits.</summary>
internal static class LocationFile
{
    private const int Separator = 16;

    public static Dictionary<string, object> City(double latitude, double longitude) =>
        new() { ["location"] = new Dictionary<string, object> { ["latitude"] = latitude, ["longitude"] = longitude } };

    public static Dictionary<string, object> Country(string continent, string country) => new()
    {
        ["continent"] = new Dictionary<string, object> { ["code"] = continent },
        ["country"] = new Dictionary<string, object> { ["iso_code"] = country },
    };

    /// <param name="rows">The networks must not overlap.</param>
    public static void Write(string file, params (string Network, Dictionary<string, object> Record)[] rows)
    {
        // Each node has two links: 0 for none, above 0 for a node, and the complement of an offset for a record.
        var (links, data) = (new List<int> { 0, 0 }, new List<byte>());
        foreach (var (text, record) in rows)
        {
            var network = IPNetwork.Parse(text);
            var address = network.BaseAddress.GetAddressBytes();
            byte[] bytes = [.. new byte[16 - address.Length], .. address];
            var link = BitAt(0);
            for (var bit = 1; bit < network.PrefixLength + (8 * (16 - address.Length)); bit++)
            {
                if (links[link] == 0)
                {
                    links[link] = links.Count / 2;
                    links.AddRange([0, 0]);
                }

                link = (2 * links[link]) + BitAt(bit);
            }

            links[link] = ~data.Count;
            data.AddRange(Encode(record));

            int BitAt(int bit) => (bytes[bit / 8] >> (7 - (bit % 8))) & 1;
        }

        var nodes = links.Count / 2;
        var tree = links.SelectMany(link => BigEndian(link == 0 ? nodes : link > 0 ? link : nodes + Separator + ~link));
        var metadata = new Dictionary<string, object>
        {
            ["node_count"] = nodes,
            ["record_size"] = (short)32,
            ["ip_version"] = (short)6,
            ["database_type"] = "Test",
            ["binary_format_major_version"] = (short)2,
            ["binary_format_minor_version"] = (short)0,
            ["build_epoch"] = 1L,
            ["languages"] = Array.Empty<string>(),
            ["description"] = new Dictionary<string, object>(),
        };
        File.WriteAllBytes(file, [.. tree, .. new byte[Separator], .. data, 0xAB, 0xCD, 0xEF, .. "MaxMind.com"u8, .. Encode(metadata)]);
    }

    /// <summary>The first byte has the type and a size below 29. Later types have their number in a second byte.</summary>
    private static byte[] Encode(object value) => value switch
    {
        string text => [(byte)(0x40 | text.Length), .. Encoding.ASCII.GetBytes(text)],
        double number => [0x68, .. BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(BitConverter.DoubleToInt64Bits(number)))],
        short number => [0xA1, (byte)number],
        int number => [0xC4, .. BigEndian(number)],
        long number => [0x01, 0x02, (byte)number],
        Dictionary<string, object> map =>
            [(byte)(0xE0 | map.Count), .. map.SelectMany(pair => Encode(pair.Key).Concat(Encode(pair.Value)))],
        _ => [0x00, 0x04],      // an empty array
    };

    private static byte[] BigEndian(int number) => BitConverter.GetBytes(IPAddress.HostToNetworkOrder(number));
}
