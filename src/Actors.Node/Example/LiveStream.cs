using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Actors.Node.Example;

/// <summary>An endless stream in low-latency HLS. It repeats a short film, and numbers its parts by the wall clock.</summary>
internal sealed class LiveStream
{
    private const int PartMs = 500;
    private const int PartsPerSegment = 4;
    private const int Segments = 6;

    private readonly byte[] _head;
    private readonly byte[][] _parts;

    /// <param name="film">A fragmented mp4 with one track, a time scale of 1,000, and a fragment for each part.</param>
    public LiveStream(byte[] film)
    {
        var boxes = new List<byte[]>();
        for (var at = 0; at < film.Length; at += boxes[^1].Length)
            boxes.Add(film[at..(at + BinaryPrimitives.ReadInt32BigEndian(film.AsSpan(at)))]);
        byte[][] pairs = [.. boxes.Chunk(2).Select(pair => (byte[])[.. pair[0], .. pair[1]])];       // ftyp and moov, then moof and mdat
        (_head, _parts) = (pairs[0], pairs[1..]);
    }

    /// <summary>The part that is being recorded.</summary>
    private static long Next => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / PartMs;

    public void MapTo(WebApplication site)
    {
        site.MapGet("/live/head.mp4", context => SendAsync(context, 0, 86_400, "video/mp4", () => _head));
        site.MapGet("/live/part{n:range(0,99999999999)}.m4s", context => SendPartsAsync(context, 1));
        site.MapGet("/live/segment{n:range(0,99999999999)}.m4s", context => SendPartsAsync(context, PartsPerSegment));
        site.MapGet("/live/stream.m3u8", context =>
        {
            var waits = uint.TryParse(context.Request.Query["_HLS_msn"], out var segment);
            var part = byte.TryParse(context.Request.Query["_HLS_part"], out var asked) ? asked : PartsPerSegment - 1;
            return SendAsync(context, ((long)segment * PartsPerSegment) + part, waits ? 12 : 1, "application/vnd.apple.mpegurl", () => Encoding.ASCII.GetBytes(string.Concat(Playlist(Next))));
        });
    }

    /// <summary>Answers as soon as a part is complete.</summary>
    private static async Task SendAsync(HttpContext context, long part, int maxAge, string type, Func<byte[]> body)
    {
        if (part > Next + (2 * PartsPerSegment))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        while (part >= Next)
            await Task.Delay(PartMs - (DateTime.UtcNow.Millisecond % PartMs), context.RequestAborted);
        context.Response.Headers.CacheControl = $"max-age={maxAge}";
        await Results.Bytes(body(), type).ExecuteAsync(context);
    }

    private static IEnumerable<string> Playlist(long next)
    {
        var first = (next / PartsPerSegment) - Segments;
        yield return $"""
            #EXTM3U
            #EXT-X-VERSION:6
            #EXT-X-TARGETDURATION:2
            #EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=1.5
            #EXT-X-PART-INF:PART-TARGET=0.5
            #EXT-X-MEDIA-SEQUENCE:{first}
            #EXT-X-MAP:URI="head.mp4"

            """;
        for (var part = first * PartsPerSegment; part < next; part++)
        {
            if (part / PartsPerSegment >= first + (Segments / 2))
                yield return $"#EXT-X-PART:DURATION=0.5,URI=\"part{part}.m4s\",INDEPENDENT=YES\n";
            if ((part + 1) % PartsPerSegment == 0)
                yield return $"#EXTINF:2.0,\nsegment{part / PartsPerSegment}.m4s\n";
        }

        yield return $"#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"part{next}.m4s\"\n";
    }

    private Task SendPartsAsync(HttpContext context, int count)
    {
        var first = count * long.Parse((string)context.Request.RouteValues["n"]!, CultureInfo.InvariantCulture);
        return SendAsync(context, first + count - 1, 86_400, "video/mp4", () => [.. Enumerable.Range(0, count).SelectMany(i => Part(first + i))]);
    }

    /// <summary>A fragment of the film with the time of this part. The time stands after the name, version and flags of its box.</summary>
    private byte[] Part(long number)
    {
        byte[] part = [.. _parts[number % _parts.Length]];
        BinaryPrimitives.WriteInt64BigEndian(part.AsSpan(part.AsSpan().IndexOf("tfdt"u8) + 8), number * PartMs);
        return part;
    }
}
