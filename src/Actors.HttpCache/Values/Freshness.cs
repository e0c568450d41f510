using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Values;

/// <summary>How old a stored response is and how long it may be used (RFC 9111, section 4.2; RFC 5861).</summary>
/// <param name="Lifetime">Counted from the moment when the origin made the response.</param>
/// <param name="InitialAge">Its age on arrival, the transit included.</param>
/// <param name="IsExplicit">The origin stated the lifetime.</param>
/// <param name="AlwaysValidate">The origin must be asked before each use.</param>
/// <param name="ForbidsStale">No use after the lifetime, whatever a client or another directive allows.</param>
/// <param name="StaleIfError">Null if the origin says nothing about it.</param>
internal readonly record struct Freshness(
    DateTimeOffset Arrived,
    TimeSpan Lifetime,
    TimeSpan InitialAge,
    bool IsExplicit,
    bool AlwaysValidate,
    bool ForbidsStale,
    TimeSpan StaleWhileRevalidate,
    TimeSpan? StaleIfError)
{
    /// <summary>Tells the edges of a network the <c>Age</c> that the origin has sent, because they add their own time to that.</summary>
    public const string OriginAgeHeader = "Actors-Origin-Age";

    /// <summary>The value of <see cref="OriginAgeHeader"/>.</summary>
    public TimeSpan OriginAge { get; private init; }

    /// <summary>The lifetime comes from a setting of the cache, and the origin has not allowed so much.</summary>
    public bool IsImposed { get; init; }

    /// <summary>The origin has stated a positive lifetime, without <c>no-cache</c>. No setting changes this.</summary>
    public bool OriginAllowsReuse { get; private init; }

    /// <summary>The origin has said <c>public</c>. A lifetime alone is often meant for the browser of one user.</summary>
    public bool IsPublic { get; private init; }

    /// <summary>It is HTML or JSON without <c>public</c>. A client with a personal header might get another one from the origin.</summary>
    public bool IsPageForStrangers { get; private init; }

    /// <summary>The response may serve other clients even if its request had a personal header outside the key.</summary>
    public bool IsForAnybody => IsPublic && OriginAllowsReuse && !IsImposed;

    /// <summary>The part of <see cref="InitialAge"/> that the header <c>Age</c> states.</summary>
    public TimeSpan StatedAge { get; private init; }

    public static Freshness Of(int status, IHeaderDictionary headers, DateTimeOffset requested, DateTimeOffset arrived)
    {
        var control = CacheControl.OfResponse(headers);
        var date = HttpDate.Parse(headers.Date) ?? arrived;
        var age = CacheControl.DeltaSeconds(HeaderList.Split(headers.Age).FirstOrDefault(""));
        var stated = control.SharedMaxAge ?? control.MaxAge;
        if (stated is null && !control.IsTargeted && headers.Expires.Count > 0)
            stated = Positive((HttpDate.Parse(headers.Expires) ?? date) - date);
        return new Freshness(
            arrived,
            stated ?? Guess(status, headers, control, date),
            Max(Positive(arrived - date), age + Positive(arrived - requested)),
            stated is not null,
            control.NoCache,
            control.MustRevalidate,
            control.StaleWhileRevalidate ?? TimeSpan.Zero,
            control.StaleIfError ?? (control.SharedMaxAge is null ? null : TimeSpan.Zero)) // s-maxage allows no stale response by itself
        {
            OriginAllowsReuse = stated > TimeSpan.Zero && !control.NoCache,
            IsPublic = control.Public,
            IsPageForStrangers = !control.Public && MediaTypes.IsPage(headers.ContentType),
            StatedAge = age,
            OriginAge = CacheControl.DeltaSeconds(HeaderList.Split(headers[OriginAgeHeader]).FirstOrDefault("")),
        };
    }

    public TimeSpan AgeAt(DateTimeOffset now) => InitialAge + Positive(now - Arrived);

    /// <summary>The same on a clock that is so far ahead.</summary>
    public Freshness Shifted(TimeSpan ahead) => this with { Arrived = Arrived + ahead };

    /// <summary>The same, but stale from then on.</summary>
    public Freshness EndingAt(DateTimeOffset now) => LeftAt(now) > TimeSpan.Zero ? this with { Lifetime = AgeAt(now) } : this;

    /// <summary>The time for which the response stays fresh; negative once it is stale.</summary>
    public TimeSpan LeftAt(DateTimeOffset now) => Lifetime - AgeAt(now);

    /// <summary>One answer of the origin may serve all requests that waited for it.</summary>
    public bool MayBeShared => !AlwaysValidate && Lifetime > InitialAge;

    /// <summary>How much longer the response may be used although the origin fails; zero or less if not at all.</summary>
    /// <param name="unlessStated">How stale it may be if the origin did not say.</param>
    public TimeSpan StandInLeftAt(DateTimeOffset now, TimeSpan unlessStated) =>
        AlwaysValidate || ForbidsStale ? TimeSpan.Zero : LeftAt(now) + (StaleIfError ?? unlessStated);

    /// <summary>How much longer the response may be used while it is refreshed; zero or less if not at all.</summary>
    public TimeSpan RefreshLeftAt(DateTimeOffset now) => AlwaysValidate || ForbidsStale ? TimeSpan.Zero : LeftAt(now) + StaleWhileRevalidate;

    /// <summary>Without a stated time: a tenth of the time since the last change.</summary>
    private static TimeSpan Guess(int status, IHeaderDictionary headers, CacheControl control, DateTimeOffset date) =>
        (Storability.AllowsGuess(status) || control.Public) && HttpDate.Parse(headers.LastModified) is { } modified ? Positive(date - modified) / 10 : TimeSpan.Zero;

    private static TimeSpan Positive(TimeSpan time) => Max(time, TimeSpan.Zero);
    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
