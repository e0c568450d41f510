namespace Actors.HttpCache.Values;

/// <summary>What the cache does with a request.</summary>
internal enum Decision
{
    /// <summary>Answer from the store.</summary>
    Serve,

    /// <summary>Answer from the store and ask the origin in the background.</summary>
    ServeAndRefresh,

    /// <summary>Ask the origin whether the stored response still holds.</summary>
    Validate,

    /// <summary>Get the response from the origin.</summary>
    Fetch,

    /// <summary>Let the request through to the origin and store nothing.</summary>
    Pass,

    /// <summary>Answer 504: the client wants a stored response only.</summary>
    Refuse,
}

/// <summary>Chooses the <see cref="Decision"/> from values alone.</summary>
internal static class Decisions
{
    /// <summary>After a failure, the origin is left alone for this long if a stale response may stand in.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    /// <param name="stored">Of the stored response that <c>Vary</c> selects, if there is one.</param>
    /// <param name="standsInUntil">The end of the pause that the origin gets since it failed to answer for that response.</param>
    public static Decision For(string method, CacheControl request, Freshness? stored, DateTimeOffset? standsInUntil, DateTimeOffset now)
    {
        if (method is not ("GET" or "HEAD") || request.NoStore)
            return Decision.Pass;
        var ask = request.OnlyIfCached ? Decision.Refuse : stored is not null ? Decision.Validate : method == "HEAD" ? Decision.Pass : Decision.Fetch;
        if (stored is not { AlwaysValidate: false } response || request.NoCache || request.MaxAge < response.AgeAt(now))
            return ask;
        var left = response.LeftAt(now);
        if (left > TimeSpan.Zero)
            return left >= (request.MinFresh ?? TimeSpan.Zero) ? Decision.Serve : ask;

        // Only the origin can allow a stale response. A client's max-stale is a wish, which a shared cache may leave unfulfilled.
        if (response.ForbidsStale || request.MinFresh is not null)
            return ask;
        if (response.RefreshLeftAt(now) > TimeSpan.Zero)
            return request.OnlyIfCached || now < standsInUntil ? Decision.Serve : Decision.ServeAndRefresh;
        return now < standsInUntil ? Decision.Serve : ask;
    }
}
