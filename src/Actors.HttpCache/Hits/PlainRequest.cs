using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Hits;

/// <summary>A request without a body, as its bytes arrived. Whatever is unusual is left to the server, which reads every request that HTTP allows.</summary>
internal readonly ref struct PlainRequest
{
    private static readonly SearchValues<byte> NameBytes = SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);
    private static readonly SearchValues<byte> HostBytes = SearchValues.Create("-.:0123456789abcdefghijklmnopqrstuvwxyz"u8);

    /// <summary>Those that stand for themselves in any path. Escaped ones have more than one spelling.</summary>
    private static readonly SearchValues<byte> PathBytes = SearchValues.Create("/-._~!$&'()*+,;=:@0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);
    private static readonly SearchValues<byte> QueryBytes = SearchValues.Create("%?/-._~!$&'()*+,;=:@0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);
    private static readonly SearchValues<byte> LineEnds = SearchValues.Create("\r\n\0"u8);

    private readonly ReadOnlySpan<byte> _headers;

    private PlainRequest(ReadOnlySpan<byte> target, ReadOnlySpan<byte> host, ReadOnlySpan<byte> headers, int length)
    {
        Target = target;
        Host = host;
        _headers = headers;
        Length = length;
    }

    /// <summary>Path and query.</summary>
    public ReadOnlySpan<byte> Target { get; }

    /// <summary>Empty if the request names conditions, a range or anything else that changes the answer.</summary>
    public ReadOnlySpan<byte> Host { get; }

    public ReadOnlySpan<byte> Referer { get; private init; }
    public ReadOnlySpan<byte> Agent { get; private init; }

    /// <summary>Of the whole request.</summary>
    public int Length { get; }

    /// <summary>Reads the first request in the data. False if it is not complete, may have a body, or is written in an unusual way.</summary>
    public static bool TryRead(ReadOnlySpan<byte> data, out PlainRequest request)
    {
        request = default;
        var end = data.IndexOfAny(LineEnds);
        if (end < 0 || !data.StartsWith("GET /"u8) || !data[..end].EndsWith(" HTTP/1.1"u8))
            return false;
        var target = data[4..(end - 9)];
        var isUsual = IsUsual(target);
        ReadOnlySpan<byte> host = default, referer = default, agent = default;
        var headers = data[end..];
        var rest = headers;
        while (true)
        {
            if (!rest.StartsWith("\r\n"u8))
                return false;
            rest = rest[2..];
            end = rest.IndexOfAny(LineEnds);
            if (end <= 0)
                break;
            var line = rest[..end];
            rest = rest[end..];
            var colon = line.IndexOfAnyExcept(NameBytes);
            if (colon <= 0 || line[colon] != ':')
                return false;
            var value = line[(colon + 1)..].Trim((byte)' ');
            switch (KindOf(line[..colon]))
            {
                case Kind.Body:
                    return false;
                case Kind.Condition:
                    isUsual = false;
                    break;
                case Kind.Connection when !Ascii.EqualsIgnoreCase(value, "keep-alive"u8):
                    return false;
                case Kind.Referer:
                    referer = value;
                    break;
                case Kind.Agent:
                    agent = value;
                    break;
                case Kind.Host:
                    isUsual &= host.IsEmpty && !value.IsEmpty && !value.ContainsAnyExcept(HostBytes) && !value.EndsWith(":80"u8) && !value.EndsWith(":443"u8);
                    host = value;
                    break;
            }
        }

        if (!rest.StartsWith("\r\n"u8))
            return false;
        request = new PlainRequest(
            target, isUsual ? host : default, headers, data.Length - rest.Length + 2) { Referer = referer, Agent = agent };
        return true;
    }

    /// <summary>For responses that vary.</summary>
    public HeaderDictionary Headers()
    {
        var headers = new HeaderDictionary();
        for (var rest = _headers[2..]; rest.IndexOf("\r\n"u8) is > 0 and var end; rest = rest[(end + 2)..])
        {
            var colon = rest.IndexOf((byte)':');
            headers.Append(Encoding.ASCII.GetString(rest[..colon]), Encoding.Latin1.GetString(rest[(colon + 1)..end]).Trim(' ', '\t'));
        }

        return headers;
    }

    private static bool IsUsual(ReadOnlySpan<byte> target)
    {
        var query = target.IndexOf((byte)'?');
        var path = query < 0 ? target : target[..query];
        return !path.ContainsAnyExcept(PathBytes) && path.IndexOf("/."u8) < 0 && (query < 0 || !target[query..].ContainsAnyExcept(QueryBytes));
    }

    private enum Kind
    {
        Other,
        Host,
        Referer,
        Agent,
        Connection,
        Condition,
        Body,
    }

    /// <summary>By length first, as most headers match none.</summary>
    private static Kind KindOf(ReadOnlySpan<byte> name) => name.Length switch
    {
        4 when Is(name, "Host"u8) => Kind.Host,
        5 when Is(name, "Range"u8) => Kind.Condition,
        6 when Is(name, "Pragma"u8) => Kind.Condition,
        6 when Is(name, "Expect"u8) => Kind.Body,
        7 when Is(name, "Upgrade"u8) => Kind.Body,
        7 when Is(name, "Referer"u8) => Kind.Referer,
        8 when Is(name, "If-Match"u8) || Is(name, "If-Range"u8) || Is(name, "CDN-Loop"u8) => Kind.Condition,
        10 when Is(name, "Connection"u8) => Kind.Connection,
        10 when Is(name, "User-Agent"u8) => Kind.Agent,
        13 when Is(name, "Cache-Control"u8) || Is(name, "If-None-Match"u8) => Kind.Condition,
        14 when Is(name, "Content-Length"u8) => Kind.Body,
        17 when Is(name, "If-Modified-Since"u8) => Kind.Condition,
        17 when Is(name, "Transfer-Encoding"u8) => Kind.Body,
        19 when Is(name, "If-Unmodified-Since"u8) => Kind.Condition,
        _ => Kind.Other,
    };

    private static bool Is(ReadOnlySpan<byte> name, ReadOnlySpan<byte> known) => Ascii.EqualsIgnoreCase(name, known);
}
