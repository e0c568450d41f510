using System.Buffers.Binary;
using System.Text;
using ARSoft.Tools.Net.Dns;

namespace Actors.Node.Network;

/// <summary>Checks the bytes of a DNS message for what the library would misread or accept in silence.</summary>
internal ref struct QueryCheck
{
    /// <summary>The library reads no more of a datagram.</summary>
    public const ushort UdpBytes = 512;

    private const int HeaderBytes = 12;
    private const int MaxLabelBytes = 63;
    private const int MaxNameBytes = 255;
    private const int Pointer = 0xC0;

    // Bits of the header's third byte.
    private const int Response = 0x80;
    private const int Operation = 0x78;
    private const int RecursionDesired = 0x01;

    private ReadOnlySpan<byte> _rest;
    private ReadOnlySpan<byte> _question;
    private bool _hasEdns;

    /// <summary>The server answers only queries. Otherwise two servers could answer each other without an end.</summary>
    public static bool IsQuery(ReadOnlySpan<byte> message) => message.Length >= HeaderBytes && (message[2] & Response) == 0;

    /// <summary>The answer to a query that the zone must not get. It is never longer than the query. Null for a good query.</summary>
    public static byte[]? RefusalOf(ReadOnlySpan<byte> query)
    {
        var check = new QueryCheck { _rest = query };
        ReturnCode code;
        try
        {
            code = check.Read();
        }
        catch (FormatException)
        {
            code = ReturnCode.FormatError;
        }

        if ((query[2] & Operation) != 0)
            code = ReturnCode.NotImplemented;
        if (code is ReturnCode.NoError)
            return null;
        byte[] flags = [(byte)(Response | (query[2] & (Operation | RecursionDesired))), (byte)((int)code & 0xF)];
        byte[] counts = [0, (byte)(check._question.IsEmpty ? 0 : 1), 0, 0, 0, 0, 0, (byte)(check._hasEdns ? 1 : 0)];
        byte[] edns = [0, 0, (byte)RecordType.Opt, UdpBytes >> 8, UdpBytes & 0xFF, (byte)((int)code >> 4), 0, 0, 0, 0, 0];
        return [.. query[..2], .. flags, .. counts, .. check._question, .. check._hasEdns ? edns : []];
    }

    private static void Require(bool condition)
    {
        if (!condition)
            throw new FormatException();
    }

    private static void ReadOptions(ReadOnlySpan<byte> bytes)
    {
        for (var options = new QueryCheck { _rest = bytes }; !options._rest.IsEmpty;)
        {
            var type = (EDnsOptionType)options.Number();
            var option = options.Take(options.Number());
            Require(type is not EDnsOptionType.ClientSubnet || IsSubnet(option));
        }
    }

    /// <summary>RFC 7871, section 6: a known family, no scope, and no more of the address than the prefix.</summary>
    private static bool IsSubnet(ReadOnlySpan<byte> option) => option is [0, (1 or 2) and var family, var bits, 0, .. var address]
        && bits <= (family == 1 ? 32 : 128) && address.Length == (bits + 7) / 8
        && (bits % 8 == 0 || (address[^1] & (0xFF >> (bits % 8))) == 0);

    private ReturnCode Read()
    {
        Take(4);
        var (questions, others, additional) = (Number(), Number() + Number(), Number());
        Require(questions <= 1);
        if (questions == 1)
        {
            var start = _rest;
            _question = start[..(SkipName(mayPoint: false) + Take(4).Length)];
        }

        for (var i = 0; i < others + additional; i++)
        {
            var (nameBytes, type, version, length) = (SkipName(mayPoint: true), (RecordType)Number(), Take(6)[3], Number());
            if (type is not RecordType.Opt)
            {
                Take(length);
                continue;
            }

            // RFC 6891, sections 6.1 and 7.
            var isFirst = !_hasEdns;
            _hasEdns = true;
            Require(isFirst && nameBytes == 1 && i >= others);
            if (version != 0)
                return ReturnCode.BadVersion;
            ReadOptions(Take(length));
        }

        Require(questions == 1);

        // The library would repeat other bytes as question marks, and the asker would wait for an answer to its own question.
        return Ascii.IsValid(_question[..^4]) ? ReturnCode.NoError : ReturnCode.Refused;
    }

    /// <returns>The number of its bytes.</returns>
    private int SkipName(bool mayPoint)
    {
        for (var bytes = 1; ;)
        {
            var label = Take(1)[0];
            if (label == 0)
                return bytes;
            if (label >= Pointer && mayPoint)
                return bytes + Take(1).Length;
            bytes += 1 + Take(label).Length;
            Require(label <= MaxLabelBytes && bytes <= MaxNameBytes);
        }
    }

    private int Number() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    private ReadOnlySpan<byte> Take(int count)
    {
        Require(count <= _rest.Length);
        var taken = _rest[..count];
        _rest = _rest[count..];
        return taken;
    }
}
