using Actors.HttpCache.Fetching;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage;

/// <summary>A response as the origin sent it. Its headers never change after it was made; its body may still be arriving.</summary>
internal sealed record StoredResponse(int Status, HeaderDictionary Headers, Body Body, VaryKey Vary, Freshness Freshness)
{
    /// <summary>What a header or response costs in memory beside its text, roughly.</summary>
    private const int Overhead = 64;

    /// <summary>The origin failed to confirm or replace this response, and is not asked again before this time.</summary>
    public DateTimeOffset? StandsInUntil { get; init; }

    /// <summary>The timestamp at which the fetch began that brought or confirmed this response. The earliest possible for a response from the disk.</summary>
    public long AskedAt { get; init; } = long.MinValue;

    /// <summary>Status and headers as they are sent, once they were.</summary>
    public byte[]? HeadBytes { get; set; }

    /// <summary>When the origin made it.</summary>
    public DateTimeOffset? Date => HttpDate.Parse(Headers["Date"]);

    /// <summary>Of the whole body; null if it is not known yet.</summary>
    public long? ContentLength => Headers.ContentLength ?? (Body.IsComplete ? Body.Length : null);

    /// <summary>In memory.</summary>
    public long Size => Body.Bytes + HeadSize;

    /// <summary>In memory, without the body: the text as characters, and as the bytes that are sent.</summary>
    public long HeadSize { get; } = (4 * Overhead) + Headers.Sum(header => Overhead + (3L * (header.Key.Length + header.Value.ToString().Length)))
        + Vary.Values.Sum(value => (long)sizeof(char) * value.Length);

    /// <summary>The same body after the origin answered 304: newer headers replace the stored ones, except those that describe the stored bytes.</summary>
    /// <param name="request">The headers that the origin has now confirmed it for.</param>
    public StoredResponse Confirmed(HeaderDictionary newer, IHeaderDictionary request, DateTimeOffset requested, DateTimeOffset now)
    {
        var headers = new HeaderDictionary(Headers.Count);
        foreach (var (name, value) in Headers)
            headers[name] = value;

        // The stored age belongs to the stored date.
        headers.Remove("Age");
        headers.Remove(Freshness.OriginAgeHeader);
        var isMade = Compression.IsMade(Headers["ETag"]);
        foreach (var (name, value) in newer)
        {
            if (name.ToLowerInvariant() is not ("content-length" or "content-encoding" or "content-range") && !(isMade && name.ToLowerInvariant() is "etag" or "vary"))
                headers[name] = value;
        }

        return new StoredResponse(Status, headers, Body, VaryKey.Of(headers, request), Freshness.Of(Status, headers, requested, now));
    }
}
