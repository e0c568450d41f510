using System.IO.Enumeration;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache;

/// <summary>What is special about the URLs of some paths.</summary>
public sealed class HttpCacheBehavior
{
    /// <summary>The paths, such as <c>/images/*.jpg</c>: <c>*</c> stands for any text, <c>?</c> for one character, and letter case matters.</summary>
    public string Path { get; set => (field, Pattern) = (value, PathForm.OfPattern(value ?? "")); } = "*";

    /// <summary>False lets each request through to the origin and stores nothing.</summary>
    public bool IsCached { get; set; } = true;

    /// <summary>A response that may be stored is fresh for at least this long, even if the origin says less. The default is 0.</summary>
    public TimeSpan MinTime { get; set; }

    /// <summary>How long a response is fresh if the origin does not say. Without it, the time since <c>Last-Modified</c> decides.</summary>
    public TimeSpan? DefaultTime { get; set; }

    /// <summary>A response is fresh for at most this long after its arrival, even if the origin says more.</summary>
    public TimeSpan MaxTime { get; set; } = TimeSpan.MaxValue;

    /// <summary>The query parts that belong to the URL. The cache ignores others, and does not send them to the origin. Null means all.</summary>
    public IReadOnlyList<string>? QueryParts { get => Query?.Only; set => Query = value is null ? null : new NameFilter(value); }

    /// <summary>False keeps the clients' cookies from the origin, and the origin's <c>Set-Cookie</c> from the clients.</summary>
    public bool ForwardsCookies { get; set; } = true;

    /// <summary><see cref="Path"/> in its <see cref="PathForm"/>.</summary>
    internal string Pattern { get; private set; } = "*";

    /// <summary>Null for all parts.</summary>
    internal NameFilter? Query { get; set; }

    /// <summary>Null leaves it to <see cref="HttpCacheOptions.Compress"/>.</summary>
    internal bool? Compresses { get; set; }

    /// <summary>Null leaves it to <see cref="HttpCacheOptions.CompressPersonal"/>.</summary>
    internal bool? CompressesPersonal { get; set; }

    /// <summary>The key has headers that the origin does not name, so the origin cannot choose among the variants.</summary>
    internal bool AddsVariants { get; set; }

    /// <summary>How long an error such as 404 is fresh if the origin does not say. The least and default times then do not count.</summary>
    internal TimeSpan? ErrorTime { get; set; }

    /// <summary>
    /// Neither <c>Date</c> nor the wait for a response makes it older. <c>Date</c> has whole seconds, and a request for a live stream waits at the origin. With
    /// them, a manifest that may be kept for a second would be stale when it arrives.
    /// </summary>
    internal bool AgesFromArrival { get; set; }

    internal void Check()
    {
        if (string.IsNullOrEmpty(Path) || Path[0] is not ('/' or '*'))
            throw new ArgumentException($"{nameof(Path)} is '{Path}'; it must begin with / or *.");
        if (MinTime < TimeSpan.Zero || MaxTime < MinTime)
            throw new ArgumentException($"{nameof(MinTime)} is {MinTime} and {nameof(MaxTime)} is {MaxTime}; they must be 0 or more, and in this order.");
        if (DefaultTime < TimeSpan.Zero)
            throw new ArgumentException($"{nameof(DefaultTime)} is {DefaultTime}; it must be 0 or more.");
    }

    internal bool Matches(ReadOnlySpan<char> path) => FileSystemName.MatchesSimpleExpression(Pattern, PathForm.Of(path), ignoreCase: false);

    /// <summary>Removes the query parts that do not belong to the URL.</summary>
    internal void Apply(HttpRequest request)
    {
        if (Query is null || !request.QueryString.HasValue)
            return;
        var kept = request.QueryString.Value![1..].Split('&')
            .Where(part => Query.Passes(Uri.UnescapeDataString(part.Split('=')[0].Replace('+', ' '))));
        request.QueryString = new QueryString(string.Join('&', kept) is { Length: > 0 } query ? "?" + query : "");
    }

    /// <summary>The freshness of a response within the times of this behavior.</summary>
    /// <param name="isPersonal">Only the origin's own lifetime lets others have the response, so it is not lengthened.</param>
    internal Freshness Limit(int status, Freshness freshness, bool isPersonal = false)
    {
        if (AgesFromArrival)
            freshness = freshness with { InitialAge = freshness.StatedAge };

        // The time that a response has spent in the origin's own cache does not count against the maximum.
        var spent = AgesFromArrival ? freshness.OriginAge : freshness.StatedAge;
        if (status >= StatusCodes.Status400BadRequest && ErrorTime is { } errorTime)
        {
            if (!freshness.IsExplicit)
                return freshness with { Lifetime = errorTime, IsImposed = errorTime > TimeSpan.Zero };
            return freshness.Lifetime - spent > MaxTime ? freshness with { Lifetime = MaxTime + spent } : freshness;
        }

        var lifetime = freshness.IsExplicit || DefaultTime is null || !Storability.AllowsGuess(status) ? freshness.Lifetime : DefaultTime.Value;
        var minTime = isPersonal && freshness.OriginAllowsReuse ? TimeSpan.Zero : MinTime;

        // Even with a default time of 0, the copy could answer after a 304 or while the origin fails.
        var isImposed = lifetime < minTime || (!freshness.IsExplicit
            && (DefaultTime > TimeSpan.Zero || MinTime > TimeSpan.Zero || (DefaultTime is not null && !freshness.AlwaysValidate)));
        if (lifetime < minTime)
            lifetime = minTime;
        else if (lifetime - spent > MaxTime)
            lifetime = MaxTime + spent;
        return freshness with { Lifetime = lifetime, IsImposed = isImposed };
    }
}
