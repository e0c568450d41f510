using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Storage;

/// <summary>A response as the origin sent it. Its headers never change after it was made; its body may still be arriving.</summary>
internal sealed record StoredResponse(int Status, HeaderDictionary Headers, Body Body, VaryKey Vary, Freshness Freshness)
{
    /// <summary>What this object, its body and their arrays take beside their content.</summary>
    private const int Overhead = 288;

    private object _headers = Headers;
    private readonly long _standsInUntil;

    /// <summary>A packed response makes a new dictionary each time. <see cref="Header"/> is faster for one header.</summary>
    public HeaderDictionary Headers
    {
        get => Packed?.Unpack() ?? (HeaderDictionary)_headers;
        init => _headers = value;
    }

    /// <summary>Null before <see cref="Pack"/>, and if a header is unusual.</summary>
    public PackedHeaders? Packed => _headers is byte[] bytes ? new PackedHeaders(bytes) : null;

    /// <summary>The origin failed to confirm or replace this response, and is not asked again before this time.</summary>
    public DateTimeOffset? StandsInUntil
    {
        get => _standsInUntil == 0 ? null : new DateTimeOffset(_standsInUntil, TimeSpan.Zero);
        init => _standsInUntil = value?.UtcTicks ?? 0;
    }

    /// <summary>The timestamp at which the fetch began that brought or confirmed this response. The earliest possible for a response from the disk.</summary>
    public long AskedAt { get; init; } = long.MinValue;

    /// <summary>Laxer rules have let it be stored. See <see cref="Storability.MayBePersonalIfLegacy"/>.</summary>
    public bool IsLegacy { get; init; }

    /// <summary>When the origin made it.</summary>
    public DateTimeOffset? Date => HttpDate.Parse(Header("Date"));

    /// <summary>Of the whole body; null if it is not known yet.</summary>
    public long? ContentLength => Headers.ContentLength ?? (Body.IsComplete ? Body.Length : null);

    /// <summary>In memory.</summary>
    public long Size => Body.Bytes + HeadSize;

    /// <summary>In memory, without the body.</summary>
    public long HeadSize => Overhead + Vary.Size
        + (_headers is byte[] bytes ? bytes.Length : Headers.Sum(header => 128 + (2L * header.Value.ToString().Length)));

    public StringValues Header(string name) => Packed?.Find(name) ?? Headers[name];

    /// <summary>The same in the form that takes the least memory.</summary>
    public StoredResponse Pack() =>
        Packed is null ? this with { _headers = PackedHeaders.Pack(Headers) ?? _headers, Vary = Vary.Shared() } : this;

    /// <summary>The same for a user of many headers.</summary>
    public StoredResponse Unpack() => Packed is null ? this : this with { Headers = Headers };

    /// <summary>The same body after the origin answered 304: newer headers replace the stored ones, except those that describe the stored bytes.</summary>
    /// <param name="request">The headers that the origin has now confirmed it for.</param>
    public StoredResponse Confirmed(HeaderDictionary newer, IHeaderDictionary request, DateTimeOffset requested, DateTimeOffset now)
    {
        var headers = new HeaderDictionary();
        foreach (var (name, value) in Headers)
            headers[name] = value;

        // The stored age belongs to the stored date.
        headers.Remove("Age");
        headers.Remove(Freshness.OriginAgeHeader);
        var isMade = VariantTags.IsMade(Header("ETag"));
        foreach (var (name, value) in newer)
        {
            headers[name] = name.ToLowerInvariant() switch
            {
                "content-length" or "content-encoding" or "content-range" => headers[name],
                "etag" when isMade => headers[name],

                // The layer that has chosen the stored bytes, such as a compressor, often adds nothing to a 304.
                "vary" => string.Join(
                    ", ", HeaderList.Split(headers[name]).Union(HeaderList.Split(value), StringComparer.OrdinalIgnoreCase)),
                _ => value,
            };
        }

        return new StoredResponse(Status, headers, Body, VaryKey.Of(headers, request), Freshness.Of(Status, headers, requested, now));
    }
}
