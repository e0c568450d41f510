using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Storage;

/// <summary>The headers of a response in one array, as lines of HTTP/1.1. A hit sends them as they are.</summary>
/// <remarks>The lines are ordered by <see cref="Group"/>. The array begins with the ends of the first two groups.</remarks>
internal readonly struct PackedHeaders(byte[] bytes)
{
    private const int Start = 2 * sizeof(ushort);
    private const int MaxBytes = 32 * 1024;

    /// <summary>A line end would begin another header.</summary>
    private static readonly SearchValues<char> OfValues =
        SearchValues.Create([.. Enumerable.Range(' ', 256 - ' ').Where(code => code != 127).Select(code => (char)code)]);

    private enum Group
    {
        Public,
        Internal,
        OfEachHit,
    }

    /// <summary>Null if a header is unusual, so that the server must decide whether it can be sent.</summary>
    [SkipLocalsInit]
    public static byte[]? Pack(HeaderDictionary headers)
    {
        Span<byte> packed = stackalloc byte[MaxBytes];
        var length = Start;
        for (var group = Group.Public; group <= Group.OfEachHit; group++)
        {
            foreach (var (name, lines) in headers)
            {
                if (GroupOf(name) == group && !TryAdd(name, lines, packed, ref length))
                    return null;
            }

            if (group != Group.OfEachHit)
                MemoryMarshal.Cast<byte, ushort>(packed)[(int)group] = (ushort)length;
        }

        return packed[..length].ToArray();
    }

    /// <summary>Without the headers that differ from hit to hit.</summary>
    public ReadOnlySpan<byte> Lines(bool hidesInternal) =>
        bytes.AsSpan(Start..MemoryMarshal.Cast<byte, ushort>(bytes.AsSpan())[(int)(hidesInternal ? Group.Public : Group.Internal)]);

    public HeaderDictionary Unpack()
    {
        var headers = new HeaderDictionary(bytes.AsSpan(Start).Count((byte)'\n'));
        for (ReadOnlySpan<byte> rest = bytes.AsSpan(Start); !rest.IsEmpty;)
        {
            var name = Encoding.Latin1.GetString(Take(ref rest, (byte)':'));
            headers[name] = StringValues.Concat(headers[name], Encoding.Latin1.GetString(Take(ref rest, (byte)'\r')));
        }

        return headers;
    }

    public StringValues Find(string name)
    {
        var lines = StringValues.Empty;
        for (ReadOnlySpan<byte> rest = bytes.AsSpan(Start); !rest.IsEmpty;)
        {
            var isWanted = Ascii.EqualsIgnoreCase(Take(ref rest, (byte)':'), name);
            var value = Take(ref rest, (byte)'\r');
            if (isWanted)
                lines = StringValues.Concat(lines, Encoding.Latin1.GetString(value));
        }

        return lines;
    }

    /// <summary>Takes the text before a separator of two bytes.</summary>
    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, byte separator)
    {
        var text = rest[..rest.IndexOf(separator)];
        rest = rest[(text.Length + 2)..];
        return text;
    }

    private static bool TryAdd(string name, StringValues lines, Span<byte> to, ref int length)
    {
        if (name.AsSpan().ContainsAnyExceptInRange('!', '~') || name.Contains(':', StringComparison.Ordinal))
            return false;
        foreach (var line in lines)
        {
            if (line is null || line.AsSpan().ContainsAnyExcept(OfValues) || length + name.Length + line.Length + 4 > to.Length)
                return false;
            length += Encoding.Latin1.GetBytes(name, to[length..]);
            (to[length++], to[length++]) = ((byte)':', (byte)' ');
            length += Encoding.Latin1.GetBytes(line, to[length..]);
            (to[length++], to[length++]) = ((byte)'\r', (byte)'\n');
        }

        return true;
    }

    private static Group GroupOf(string name) =>
        name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase) || name.Equals("Age", StringComparison.OrdinalIgnoreCase)
            ? Group.OfEachHit
            : InternalHeaders.Contains(name) ? Group.Internal : Group.Public;
}
