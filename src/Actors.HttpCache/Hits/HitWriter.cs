using System.Buffers;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Actors.HttpCache.Hits;

/// <summary>Writes stored responses to connections, with the same headers as <see cref="Responder"/>.</summary>
internal sealed class HitWriter(ResponseStore store, HttpCacheStatistics statistics, HttpCacheOptions options)
{
    private const int MaxUrl = 1024;

    /// <summary>For a scheme, or for the beginning that an edge gives to its keys.</summary>
    private const int Room = 64;

    private static readonly byte[]?[] StatusLines = new byte[1000][];

    /// <summary>The application has no use for an <see cref="HttpContext"/> of each hit.</summary>
    public bool IsAllowed => options.Events.OnAnswered is null;

    /// <summary>Writes the response if it is fresh and in memory. A body with full chunks is left to the caller.</summary>
    /// <returns>False if the server must answer.</returns>
    public bool TryWrite(
        in PlainRequest request, ReadOnlySpan<char> scheme, IPAddress? client, PipeWriter output,
        [NotNullWhen(true)] out StoredResponse? hit, out IHitRoute? route)
    {
        (hit, route) = (null, null);
        var fits = Room + (2 * request.Host.Length) + request.Target.Length + CacheKey.HostMark.Length <= MaxUrl;
        if (request.Host.IsEmpty || !fits || Find(request, scheme, out route) is not { } stored)
            return false;
        var now = options.Clock.Now;
        var freshness = stored.Freshness;
        var left = freshness.LeftAt(now);
        if (freshness.AlwaysValidate || left <= TimeSpan.Zero || !stored.Body.IsComplete || stored.Body.Bytes < stored.Body.Length
            || stored.Status is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent or StatusCodes.Status304NotModified)
            return false;

        if (stored.Packed is not { } packed || (uint)stored.Status >= StatusLines.Length)
            return false;
        var lines = packed.Lines(options.HidesInternalHeaders);
        if (options.HidesInternalHeaders && InternalHeaders.MayShowKey(lines))
            return false;
        if (freshness.IsPageForStrangers && !options.Harmless.AreAllOf(request.Headers()))
            return false;
        if (route?.Admits(request, client) == false)
            return false;
        output.Write(StatusLines[stored.Status] ??= StatusLineOf(stored.Status));
        if (route is null)
            output.Write(lines);
        else
            route.WriteHeaders(stored.Status, lines, output);
        var span = output.GetSpan(128);
        var length = Copy("Content-Length: "u8, span);
        length += Format(stored.Body.Length, span[length..]);
        length += Copy("\r\nAge: "u8, span[length..]);
        length += Format((long)freshness.AgeAt(now).TotalSeconds, span[length..]);
        length += Copy("\r\nCache-Status: actors; hit; ttl="u8, span[length..]);
        length += Format((long)left.TotalSeconds, span[length..]);
        length += Copy("\r\n\r\n"u8, span[length..]);
        output.Advance(length);
        statistics.Answered(HttpCacheResult.Hit);
        route?.CountHit();
        if (stored.Body.Length < Body.ChunkSize)
        {
            CountSent(route, stored.Body.Length);
            output.Write(stored.Body.Tail.Span);
        }

        hit = stored;
        return true;
    }

    public void CountSent(IHitRoute? route, long bytes)
    {
        statistics.Sent(bytes);
        route?.CountSent(bytes);
    }

    [SkipLocalsInit]
    private StoredResponse? Find(in PlainRequest request, ReadOnlySpan<char> scheme, out IHitRoute? route)
    {
        Span<char> url = stackalloc char[MaxUrl];
        Ascii.ToUtf16(request.Host, url[Room..], out var host);
        Ascii.ToUtf16(request.Target, url[(Room + host)..], out var target);
        route = options.Edge?.RouteOf(url.Slice(Room, host), url.Slice(Room + host, target), isHttps: scheme is "https://");
        if (route is null && options.Edge is not null)
            return null;
        var beginning = route?.KeyPrefix is null ? scheme : route.KeyPrefix;
        var end = Room + host + target;
        if (route?.KeyPrefix is not null)
        {
            CacheKey.HostMark.CopyTo(url[end..]);
            url.Slice(Room, host).CopyTo(url[(end + CacheKey.HostMark.Length)..]);
            end += CacheKey.HostMark.Length + host;
        }

        url = url[((route?.KeyPrefix is null ? Room : Room + host) - beginning.Length)..end];
        beginning.CopyTo(url);
        HeaderDictionary? headers = null;
        foreach (var variant in store.VariantsOf(url))
        {
            if (variant.Vary.MatchesSite(scheme, request.Host) ?? variant.Vary.Matches(headers ??= HeadersOf(request, scheme)))
                return route?.Replaces(variant.Status) == true ? null : variant;
        }

        return null;
    }

    private HeaderDictionary HeadersOf(in PlainRequest request, ReadOnlySpan<char> scheme)
    {
        var headers = request.Headers();
        if (options.Edge is not null)
            headers[VaryKey.Site] = string.Concat(scheme, headers["Host"].ToString());
        return headers;
    }

    private static byte[] StatusLineOf(int status) =>
        Encoding.ASCII.GetBytes($"HTTP/1.1 {status} {ReasonPhrases.GetReasonPhrase(status)}\r\n");

    private static int Copy(ReadOnlySpan<byte> text, Span<byte> to)
    {
        text.CopyTo(to);
        return text.Length;
    }

    private static int Format(long number, Span<byte> to)
    {
        Utf8Formatter.TryFormat(number, to, out var length);
        return length;
    }
}
