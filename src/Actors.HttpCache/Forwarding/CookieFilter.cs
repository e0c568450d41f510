using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Forwarding;

/// <summary>The cookies that an origin gets. It may set only these: it would replace a session that it cannot see by a new one.</summary>
/// <param name="Named">Null for all.</param>
/// <param name="DropsAnalytics">Leaves out the cookies of analytics scripts, unless they are named.</param>
internal readonly record struct CookieFilter(NameFilter? Named, bool DropsAnalytics)
{
    private static readonly string[] Analytics = ["_ga", "_gid", "_gat", "_fbp", "_fbc", "_clck", "_clsk", "_uetsid", "_uetvid"];
    private static readonly string[] AnalyticsPrefixes = ["_ga_", "_gat_", "_gac_", "_gcl_", "__utm", "_hj", "_pk_"];

    /// <summary>Null unless the cache has cookies of its own. The origin may set these, although it never gets them.</summary>
    public string? OwnPrefix { get; init; }

    /// <summary>The names of cookies that the origin neither gets nor sets. Null for none.</summary>
    public string[]? Hidden { get; init; }

    private bool PassesAll => Named is null && !DropsAnalytics && OwnPrefix is null && Hidden is null;

    /// <summary>Analytics cookies disturb only the requests that a cache can answer.</summary>
    public static CookieFilter For(string method, NameFilter? named, bool dropsAnalytics) =>
        new(named, dropsAnalytics && method is "GET" or "HEAD");

    public static IEnumerable<string> CookiesOf(HttpRequest request) => CookiesOf(request.Headers);

    public static IEnumerable<string> CookiesOf(IHeaderDictionary request) =>
        request.Cookie.SelectMany(line => line!.Split(';'))
            .Select(cookie => cookie.Trim(' ', '\t'))      // other white space may be the last byte of a letter in UTF-8
            .Where(cookie => cookie.Length > 0);

    /// <param name="cookie">A part of <c>Cookie</c>, or a line of <c>Set-Cookie</c>.</param>
    public bool Passes(string? cookie)
    {
        var name = (cookie ?? "").Split('=', 2)[0].Trim();
        if (Hidden?.Contains(name) == true)
            return false;
        return Named?.Passes(name) != false && !IsOwn(name) && (Named?.Only is not null || !(DropsAnalytics && IsAnalytics(name)));
    }

    public void Apply(HttpRequest request)
    {
        if (!PassesAll && request.Headers.Cookie.Count > 0 && !CookiesOf(request).All(Passes))
            request.Headers.Cookie = string.Join("; ", CookiesOf(request).Where(Passes)) is { Length: > 0 } kept ? kept : null;
    }

    public void Apply(HttpResponseMessage response)
    {
        if (PassesAll || !response.Headers.NonValidated.TryGetValues("Set-Cookie", out var lines))
            return;
        var cookies = lines.ToArray();
        response.Headers.Remove("Set-Cookie");
        foreach (var cookie in cookies)
        {
            if (Passes(cookie) || IsOwn(cookie))
                response.Headers.TryAddWithoutValidation("Set-Cookie", cookie);
        }
    }

    /// <summary>Filters the cookies that are set from now on.</summary>
    public void Watch(HttpResponse response)
    {
        if (PassesAll)
            return;
        var (filter, earlier) = (this, response.Headers.SetCookie);
        response.OnStarting(() =>
        {
            if (response.Headers.SetCookie is { Count: > 0 } cookies)
                response.Headers.SetCookie = cookies.Where(cookie => filter.Passes(cookie) || earlier.Contains(cookie)).ToArray();
            return Task.CompletedTask;
        });
    }

    private bool IsOwn(string cookie) => OwnPrefix is not null && cookie.StartsWith(OwnPrefix, StringComparison.Ordinal);

    private static bool IsAnalytics(string name) =>
        Analytics.Contains(name) || Array.Exists(AnalyticsPrefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));
}
