using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;
using Actors.HttpCache.Forwarding;

namespace Actors.Edge.Hosting;

/// <summary>The beginning of a connection in the PROXY protocol, version 1 or 2.</summary>
/// <param name="Viewer">Null for the balancer's own connection, such as a health check.</param>
internal readonly record struct ProxyHeader(int Length, IPEndPoint? Viewer)
{
    public const int MaxLength = FixedLength + ushort.MaxValue;

    private const int MaxLineLength = 107;
    private const int FixedLength = 16;
    private const byte LocalCommand = 0x20;
    private const byte ProxyCommand = 0x21;
    private const byte TcpOverIPv4 = 0x11;
    private const byte TcpOverIPv6 = 0x21;

    private static IPEndPoint Unknown => new(TrustedProxies.UnknownViewer, 0);

    private static ReadOnlySpan<byte> Signature => "\r\n\r\n\0\r\nQUIT\n"u8;

    public static OperationStatus Read(ReadOnlySpan<byte> data, out ProxyHeader header)
    {
        header = default;
        if (MayBeginWith(data, "PROXY "u8))
            return ReadLine(data[..Math.Min(data.Length, MaxLineLength)], out header);
        return MayBeginWith(data, Signature) ? ReadBinary(data, out header) : OperationStatus.InvalidData;
    }

    private static bool MayBeginWith(ReadOnlySpan<byte> data, ReadOnlySpan<byte> start) => data.StartsWith(start) || start.StartsWith(data);

    private static OperationStatus ReadLine(ReadOnlySpan<byte> data, out ProxyHeader header)
    {
        header = default;
        var end = data.IndexOf("\r\n"u8);
        if (end < 0)
            return data.Length < MaxLineLength ? OperationStatus.NeedMoreData : OperationStatus.InvalidData;
        var viewer = Encoding.ASCII.GetString(data[..end]).Split(' ') switch
        {
            [_, "UNKNOWN", ..] => Unknown,
            [_, "TCP4" or "TCP6", var host, _, var number, _] when IPAddress.TryParse(host, out var address)
                && ushort.TryParse(number, CultureInfo.InvariantCulture, out var port) => new IPEndPoint(address, port),
            _ => null,
        };
        header = new(end + 2, viewer);
        return viewer is null ? OperationStatus.InvalidData : OperationStatus.Done;
    }

    private static OperationStatus ReadBinary(ReadOnlySpan<byte> data, out ProxyHeader header)
    {
        header = default;
        if (data.Length < FixedLength)
            return OperationStatus.NeedMoreData;
        var (command, family, rest) = (data[12], data[13], BinaryPrimitives.ReadUInt16BigEndian(data[14..]));
        var size = command is ProxyCommand ? family switch { TcpOverIPv4 => 4, TcpOverIPv6 => 16, _ => 0 } : 0;
        var lacksAddresses = size > 0 && rest < 2 * (size + sizeof(ushort));
        if (command is not (LocalCommand or ProxyCommand) || lacksAddresses)
            return OperationStatus.InvalidData;
        if (data.Length < FixedLength + rest)
            return OperationStatus.NeedMoreData;

        // The two addresses come before the two ports, each time the viewer's first.
        var body = data[FixedLength..];
        var viewer = size == 0
            ? Unknown
            : new IPEndPoint(new IPAddress(body[..size]), BinaryPrimitives.ReadUInt16BigEndian(body[(2 * size)..]));
        header = new(FixedLength + rest, command is LocalCommand ? null : viewer);
        return OperationStatus.Done;
    }
}
