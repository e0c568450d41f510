using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Values;

/// <summary>The directives of a request or response, from <c>Cache-Control</c> or <c>CDN-Cache-Control</c>.</summary>
internal sealed class CacheControl
{
    private static readonly string[] Numeric = ["max-age", "s-maxage", "stale-while-revalidate", "stale-if-error"];
    private static readonly CacheControl None = new([], isTargeted: false);

    /// <summary>One miss reads its header several times, and an origin sends few different ones.</summary>
    [ThreadStatic]
    private static (StringValues Lines, CacheControl Control) _last;

    private readonly Dictionary<string, string> _directives;

    private CacheControl(Dictionary<string, string> directives, bool isTargeted)
    {
        _directives = directives;
        IsTargeted = isTargeted;
    }

    /// <summary>From <c>CDN-Cache-Control</c>: <c>Cache-Control</c> and <c>Expires</c> do not count.</summary>
    public bool IsTargeted { get; }

    public bool NoStore => Has("no-store");
    public bool MustUnderstand => Has("must-understand");
    public bool NoCache => Has("no-cache");
    public bool Private => Has("private");
    public bool Public => Has("public");
    public bool MustRevalidate => Has("must-revalidate") || Has("proxy-revalidate");
    public bool OnlyIfCached => Has("only-if-cached");
    public TimeSpan? MaxAge => Seconds("max-age");
    public TimeSpan? SharedMaxAge => Seconds("s-maxage");
    public TimeSpan? StaleWhileRevalidate => Seconds("stale-while-revalidate");
    public TimeSpan? StaleIfError => Seconds("stale-if-error");
    public TimeSpan? MinFresh => Seconds("min-fresh");

    public static CacheControl OfRequest(IHeaderDictionary headers) =>
        headers.CacheControl.Count == 0 && headers.Pragma.ToString().Contains("no-cache", StringComparison.OrdinalIgnoreCase)
            ? Parse("no-cache")
            : Parse(headers.CacheControl);

    /// <summary>RFC 9213: a readable field that is meant for this kind of cache replaces the general one.</summary>
    public static CacheControl OfResponse(IHeaderDictionary headers)
    {
        var targeted = headers["CDN-Cache-Control"];
        if (targeted.Count == 0 || StructuredDictionary.Parse(string.Join(',', targeted!)) is not { Count: > 0 } members)
            return Parse(headers.CacheControl);
        foreach (var (name, value) in members)
        {
            if (value == "?0" || (Numeric.Contains(name) && !value.All(char.IsAsciiDigit)))
                members.Remove(name);
        }

        return new CacheControl(members, isTargeted: true);
    }

    /// <summary>The tolerant form of RFC 9111, section 5.2: letter case does not matter, numbers may be quoted, the first of two equal directives counts.</summary>
    public static CacheControl Parse(StringValues lines)
    {
        if (lines.Count == 0)
            return None;
        if (_last.Lines == lines)
            return _last.Control;
        var directives = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var directive in HeaderList.Split(lines))
        {
            var equals = directive.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0)
                directives.TryAdd(directive, "");
            else
                directives.TryAdd(directive[..equals], directive[(equals + 1)..].Trim('"'));
        }

        _last = (lines, new CacheControl(directives, isTargeted: false));
        return _last.Control;
    }

    private bool Has(string name) => _directives.ContainsKey(name);

    /// <summary>Null without the directive.</summary>
    private TimeSpan? Seconds(string name) => _directives.TryGetValue(name, out var text) ? DeltaSeconds(text) : null;

    /// <summary>An unreadable number is zero, and a number past 2^31 is 2^31 (RFC 9111, section 1.2.2).</summary>
    public static TimeSpan DeltaSeconds(string text)
    {
        if (text.Length == 0 || !text.All(char.IsAsciiDigit))
            return TimeSpan.Zero;
        return TimeSpan.FromSeconds(long.TryParse(text, CultureInfo.InvariantCulture, out var seconds) ? Math.Min(seconds, 1L << 31) : 1L << 31);
    }
}
