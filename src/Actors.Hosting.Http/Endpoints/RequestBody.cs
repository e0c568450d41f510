using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>Reads bodies of limited size.</summary>
internal static class RequestBody
{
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
        var buffer = new byte[(int)(request.ContentLength ?? limit) + 1];
        var count = await request.Body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        return count <= limit ? buffer.AsMemory(0, count) : throw TooLarge(name);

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
