using System.Globalization;
using System.Text;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache;

/// <summary>Sends a response to one client: whole, as ranges, as 304, or its headers alone.</summary>
internal static class Responder
{
    /// <summary>With these, a cache in front could keep an error in place of the object, or a client could try to decode it.</summary>
    private static readonly string[] OfObject =
        ["CDN-Cache-Control", "Surrogate-Control", "Expires", "Content-Encoding", "Content-MD5", "Content-Digest"];

    /// <param name="send">Sends bytes of the body that are not all in <paramref name="stored"/>. Without it, they are.</param>
    public static async Task SendAsync(
        HttpContext context, StoredResponse stored, CacheStatus status, DateTimeOffset now, Func<ByteRange, Task>? send = null)
    {
        var (request, response) = (context.Request, context.Response);
        stored = stored.Unpack();
        response.StatusCode = stored.Status;
        foreach (var (name, value) in stored.Headers)
            response.Headers[name] = value;
        var age = stored.Freshness.AgeAt(now);
        if (status.Forward is null || age >= TimeSpan.FromSeconds(1))
            response.Headers.Age = ((long)age.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        response.Headers.Append("Cache-Status", status.ToString());

        if (stored.Status == StatusCodes.Status200OK && Validators.ClientHas(request.Headers, stored.Headers))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            response.ContentLength = null;
            return;
        }

        if (stored.Status is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent)
        {
            response.ContentLength = null;
            return;
        }

        var size = stored.ContentLength;
        var ranges = size is null ? null : Ranges(request, stored, size.Value);
        try
        {
            switch (ranges)
            {
                case null:
                    response.ContentLength = size;
                    await SendPartAsync(context, stored, new ByteRange(0, size ?? long.MaxValue), send);
                    break;
                case []:
                    response.StatusCode = StatusCodes.Status416RangeNotSatisfiable;
                    foreach (var name in OfObject)
                        response.Headers.Remove(name);
                    response.Headers.CacheControl = "no-store";
                    response.Headers.ContentRange = $"bytes */{size}";
                    response.ContentLength = 0;
                    break;
                case [var range]:
                    response.StatusCode = StatusCodes.Status206PartialContent;
                    response.Headers.ContentRange = range.Describe(size!.Value);
                    response.ContentLength = range.Length;
                    await SendPartAsync(context, stored, range, send);
                    break;
                default:
                    response.StatusCode = StatusCodes.Status206PartialContent;
                    await SendSeveralAsync(context, stored, ranges, size!.Value, send);
                    break;
            }
        }
        catch (IOException)
        {
            // The connection ends early, so that the client does not take a part for the whole.
            context.Abort();
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has left.
        }
    }

    /// <summary>The ranges that the client gets; null for the whole body.</summary>
    public static IReadOnlyList<ByteRange>? Ranges(HttpRequest request, StoredResponse stored, long size) =>
        request.Headers.Range.Count > 0 && stored.Status == StatusCodes.Status200OK && HttpMethods.IsGet(request.Method)
        && Validators.AllowRange(request.Headers, stored.Headers)
            ? ByteRange.Of(request.Headers.Range, size)
            : null;

    /// <summary>Sends bytes as they arrive.</summary>
    /// <exception cref="IOException">The rest cannot be had.</exception>
    public static async Task SendAsync(HttpContext context, Body body, ByteRange range)
    {
        using var reader = body.Open(range.From);
        for (var left = range.Length; left > 0;)
        {
            var next = reader.ReadAsync(context.RequestAborted);
            if (!next.IsCompleted)
                await context.Response.BodyWriter.FlushAsync(context.RequestAborted); // the client need not wait for the headers
            var bytes = await next;
            if (bytes.IsEmpty)
                break;
            bytes = bytes[..(int)Math.Min(bytes.Length, left)];
            await context.Response.BodyWriter.WriteAsync(bytes, context.RequestAborted);
            left -= bytes.Length;
        }
    }

    private static async Task SendPartAsync(HttpContext context, StoredResponse stored, ByteRange range, Func<ByteRange, Task>? send)
    {
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        await (send?.Invoke(range) ?? SendAsync(context, stored.Body, range));
    }

    /// <summary>As <c>multipart/byteranges</c> (RFC 9110, section 14.6).</summary>
    private static async Task SendSeveralAsync(
        HttpContext context, StoredResponse stored, IReadOnlyList<ByteRange> ranges, long size, Func<ByteRange, Task>? send)
    {
        var boundary = $"{Guid.NewGuid():N}";
        var type = context.Response.ContentType is { } stated ? $"Content-Type: {stated}\r\n" : "";
        var heads = ranges.Select(range => Encoding.Latin1.GetBytes($"\r\n--{boundary}\r\n{type}Content-Range: {range.Describe(size)}\r\n\r\n")).ToArray();
        var end = Encoding.ASCII.GetBytes($"\r\n--{boundary}--\r\n");
        context.Response.ContentType = "multipart/byteranges; boundary=" + boundary;
        context.Response.ContentLength = heads.Sum(head => head.Length) + ranges.Sum(range => range.Length) + end.Length;
        for (var i = 0; i < heads.Length; i++)
        {
            await context.Response.BodyWriter.WriteAsync(heads[i], context.RequestAborted);
            await SendPartAsync(context, stored, ranges[i], send);
        }

        await context.Response.BodyWriter.WriteAsync(end, context.RequestAborted);
    }
}
