using System.Globalization;

namespace Actors.HttpCache.Values;

/// <summary>What the cache did, for the response header <c>Cache-Status</c> (RFC 9211).</summary>
/// <param name="Forward">Why the request went to the origin; null for a hit.</param>
internal sealed record CacheStatus(string? Forward = null)
{
    public int? OriginStatus { get; init; }
    public bool Stored { get; init; }
    public bool Collapsed { get; init; }
    public TimeSpan? Left { get; init; }

    /// <summary>The request header that has prevented a copy.</summary>
    public string? PersonalHeader { get; init; }

    /// <summary>Sent only if the request went to the origin, so that a hit stays short.</summary>
    public CacheKey? Key { get; init; }

    public override string ToString()
    {
        var text = "actors" + (Forward is null ? "; hit" : "; fwd=" + Forward);
        if (OriginStatus is { } status)
            text += string.Create(CultureInfo.InvariantCulture, $"; fwd-status={status}");
        if (Stored)
            text += "; stored";
        if (Collapsed)
            text += "; collapsed";
        if (Left is { } left)
            text += string.Create(CultureInfo.InvariantCulture, $"; ttl={(long)left.TotalSeconds}");
        if (PersonalHeader is not null)
            text += $"; detail=personal:{PersonalHeader}";
        if (Forward is not null && Key is { } key)
            text += $"; key=\"{key.Url.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
        return text;
    }
}
