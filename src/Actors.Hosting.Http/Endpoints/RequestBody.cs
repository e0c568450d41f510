using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>Reads bodies of limited size.</summary>
internal static class RequestBody
{
    /// <summary>The first buffer for a body of unknown length.</summary>
    private const int FirstBytes = 16_384;

    private const int MaxQuoted = 60;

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
    /// <paramref name="name"/>.
    /// </summary>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, int limit, string name)
    {
        RequireWhole(request);
        if (request.ContentLength > limit)
            throw TooLarge($"{name} of {request.ContentLength} bytes");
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

        return buffer.AsMemory(0, count);

        ProblemException TooLarge(string what) => new(Problem.TooLarge($"{what} is over the limit of {limit} bytes"));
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
