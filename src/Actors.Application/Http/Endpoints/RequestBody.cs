using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Actors.Hosting.Http;

/// <summary>Reads bodies of limited size.</summary>
internal static class RequestBody
{
    /// <summary>The first buffer for a body of unknown length.</summary>
    private const int FirstBytes = 16_384;

    private const int MaxQuoted = 60;

    /// <summary>With Kestrel's 240 bytes a second, a client that has died could hold its part of the budget for an hour.</summary>
    private static readonly MinDataRate SlowestUpload = new(bytesPerSecond: 8192, gracePeriod: TimeSpan.FromSeconds(10));

    /// <summary>Reads a JSON body. For a wrong one, <paramref name="malformed"/> gets words that say where it is wrong.</summary>
    public static T? Parse<T>(ReadOnlySpan<byte> body, Func<string, ProblemException> malformed)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body, PutList.Json);
        }
        catch (JsonException e)
        {
            var place = (e.Path ?? "$").ReplaceLineEndings(" ");
            throw malformed($"it is wrong at {string.Concat(place.EnumerateRunes().Take(MaxQuoted))}");
        }
    }

    /// <summary>Reads a JSON body. Null for a wrong one.</summary>
    public static T? TryParse<T>(ReadOnlyMemory<byte> body) where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(body.Span, JsonAnswer.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>
    /// The whole body. A body of more than <paramref name="limit"/> bytes is refused with status 413. The error calls it
    /// <paramref name="name"/>. A write first waits for <see cref="BodyAdmission"/>.
    /// </summary>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, int limit, string name)
    {
        RequireWhole(request);
        if (request.ContentLength > limit)
            throw TooLarge($"{name} of {request.ContentLength} bytes");
        var expected = request.ContentLength ?? limit;
        var ticket = request.HttpContext.Features.Get<BodyAdmission.Ticket>();
        if (ticket is not null)
        {
            await ticket.TakeAsync(expected, request.HttpContext.RequestAborted);
            RequireProgress(request);
        }

        // Try to read one byte more than allowed or announced, to notice a longer body.
        var (buffer, count) = (new byte[(int)(request.ContentLength ?? Math.Min(limit, FirstBytes)) + 1], 0);
        while (await request.Body.ReadAsync(buffer.AsMemory(count), request.HttpContext.RequestAborted) is > 0 and var read)
        {
            count += read;
            if (count > limit)
                throw TooLarge(name);
            if (count == buffer.Length)
                Array.Resize(ref buffer, (int)Math.Min(2L * count, limit + 1L));
        }

        ticket?.Adjust(count - expected);
        return buffer.AsMemory(0, count);

        ProblemException TooLarge(string what) => new(Problem.TooLarge($"{what} is over the limit of {limit} bytes"));
    }

    // From HTTP/2 on, only a whole connection has a rate.
    private static void RequireProgress(HttpRequest request)
    {
        if (HttpProtocol.IsHttp11(request.Protocol) && request.HttpContext.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
            rate.MinDataRate = SlowestUpload;
    }

    /// <summary>
    /// Refuses a partial body (RFC 9110, section 14.5), and a body with a compressed transfer encoding (RFC 9112, section 6.1).
    /// </summary>
    private static void RequireWhole(HttpRequest request)
    {
        if (request.Headers.ContentRange.Count > 0)
            throw new ProblemException(Problem.BadParameter("Content-Range", "is not possible here: send the whole body"));
        if (request.Headers.TransferEncoding is { Count: > 0 } coding && !coding.ToString().Equals("chunked", StringComparison.OrdinalIgnoreCase))
            throw new ProblemException(new Problem(501, "not-implemented", $"Transfer-Encoding: {coding} is not possible here: only chunked is") { Parameter = "Transfer-Encoding" });
    }
}
