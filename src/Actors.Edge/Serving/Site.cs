using System.Buffers;
using System.IO.Enumeration;
using System.Net;
using System.Net.Security;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Hits;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>One revision of a distribution, as an edge has loaded it.</summary>
internal sealed partial class Site
{
    public const string KeyScheme = "http://";

    public static readonly PurgeTarget Everything = new(PurgeKind.Prefix, KeyScheme);

    private static readonly SearchValues<char> ReadInSeveralWays = SearchValues.Create("%;\\ABCDEFGHIJKLMNOPQRSTUVWXYZ");

    private readonly Trial _before;
    private readonly bool _hasOnlyPlainPatterns;
    private readonly bool _hasPathRules;
    private readonly HiddenBehavior[] _hidden;

    public Site(string id, Edition edition, NetworkSettings network, RequestLog log)
        : this(Distribution.Read(edition.Json, network), id, log)
    {
        Settings.RequireBuckets(network.Local, NetworkSettings.Path);
        (Edition, Host, KeyPrefix) = (edition, $"{id}.{network.Domain}", KeyPrefixOf(id, edition));
        Warnings = Settings.WarningsAt(network.Local);
    }

    /// <summary>The distribution of a single edge, which has no id, host name and edition from a control group.</summary>
    public Site(Distribution settings)
        : this(settings, "", new RequestLog())
    {
    }

    private Site(Distribution settings, string id, RequestLog log)
    {
        (Id, Settings, HasPrivatePaths) = (id, settings, settings.Behaviors.Any(behavior => behavior.SignedBy is not null));
        Routes = [.. Settings.Behaviors.Select(behavior => new Route(this, behavior, log.Of(id, behavior.Cache.Path)))];
        _before = Trial;
        _hidden = [.. settings.Shadowing.Hidden];
        string[] sticky = [.. settings.Behaviors.Select(behavior => behavior.StickyCookie?.Name).OfType<string>().Distinct()];
        StickyCookies = sticky.Length > 0 ? sticky : null;
        ReadsCookies = sticky.Length > 0 || settings.Behaviors.Any(behavior => behavior.BypassCookies is not null);
        Limiters = log.Limiters;
        LimitsViewers = settings.Behaviors.Any(behavior => behavior.Limits is not null);
        GuardsSomePaths = Routes.Length > 1 && (LimitsViewers || settings.Behaviors.Any(behavior => behavior.OwnGuards != Guards.None));
        _hasOnlyPlainPatterns = settings.Behaviors.All(behavior => IsPlain(behavior.Cache.Path));
        _hasPathRules = GuardsSomePaths || !settings.Redirects.IsEmpty || !settings.Rewrites.IsEmpty;
    }

    public string Id { get; }
    public string Host { get; } = "";
    public Edition Edition { get => field ?? throw new InvalidOperationException("A single edge has no editions."); }
    public Distribution Settings { get; }
    public Route[] Routes { get; }
    public bool HasPrivatePaths { get; }

    /// <inheritdoc cref="Distribution.WarningsAt"/>
    public IReadOnlyList<string> Warnings { get; } = [];

    /// <summary>Their names, or null. A browser sends them for all paths.</summary>
    public string[]? StickyCookies { get; }

    public bool ReadsCookies { get; }
    public RateLimiters Limiters { get; }
    public bool LimitsViewers { get; }

    /// <summary>The spelling of a path could decide on its <see cref="Guards"/>.</summary>
    public bool GuardsSomePaths { get; }

    /// <summary>The keys for all hosts and schemes begin with it, so an invalidation covers them all.</summary>
    /// <remarks>Null in a single edge.</remarks>
    public string? KeyPrefix { get; }

    public SslStreamCertificateContext? Certificate { get; set; }

    /// <summary>The requests since this revision was loaded.</summary>
    public Trial Trial => new(Routes.Sum(route => route.Log.Requests) - _before.Requests, Routes.Sum(route => route.Log.Errors) - _before.Errors);

    public static string KeyPrefixOf(string id, Edition edition) => $"{KeyScheme}{id}.r{edition.ContentSince}";

    public HttpCacheBehavior BehaviorFor(ReadOnlySpan<char> path) =>
        Behavior.IsManifest(path) ? RouteOf(path).Behavior.ManifestCache : RouteOf(path).Behavior.Cache;

    /// <inheritdoc cref="IEdgeRules.RouteOf"/>
    public Route? HitRouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target, bool isHttps) =>
        RouteOf(target) is { Hidden: [], Behavior: { SignedBy: null, Redirects: false, Cache.IsCached: true } behavior } route
        && (isHttps || !behavior.IsHttpsOnly) && (behavior.Pages.Index is null || !PathOf(target).EndsWith('/'))
        && (!_hasPathRules || IsJudgedOnlyBy(route, host, PathOf(target)))
            ? route
            : null;

    /// <param name="target">A path, with or without a query.</param>
    public Route RouteOf(ReadOnlySpan<char> target)
    {
        var path = PathForm.Of(PathOf(target));
        for (var position = 0; position < Routes.Length - 1; position++)
        {
            if (Routes[position].Fits(path))
                return _hidden.Length == 0 ? Routes[position] : WithHidden(position, Fitting(path.ToString()));
        }

        return Routes[^1];
    }

    /// <summary>The route of a path for an origin that decodes it.</summary>
    public Route DecodedRouteOf(string path)
    {
        var decoded = Uri.UnescapeDataString(path);
        return WithHidden(Array.FindIndex(Routes, Fits), Fits);

        bool Fits(Route route) =>
            FileSystemName.MatchesSimpleExpression(Uri.UnescapeDataString(route.Behavior.Cache.Path), decoded, ignoreCase: false);
    }

    /// <summary>Reads a path as a tolerant origin does, and finds its other routes to that origin. Their guards count too.</summary>
    /// <remarks>Such an origin ignores case, parameters and empty segments. It decodes before or after it drops parameters.
    /// It may also ignore a slash at the end.</remarks>
    /// <param name="from">The route of the path as it is written.</param>
    public Route[] OtherReadingsOf(Route from, ReadOnlySpan<char> target)
    {
        var path = PathOf(target);
        if (!GuardsSomePaths || (_hasOnlyPlainPatterns && IsPlain(path) && !FitsEarlierWithOtherEnd(path)))
            return [];
        string[] readings = path.Contains(';') ? [path.ToString(), Parameters().Replace(path.ToString(), "")] : [path.ToString()];
        return [.. readings.SelectMany(reading => LooseRoutesOf(from, reading)).Where(route => !ReferenceEquals(route, from))];
    }

    /// <summary>What the origin may send after a rewrite: the new path, and its index object. Empty without a rewrite.</summary>
    /// <param name="from">The route of the target, which names the origin.</param>
    /// <param name="host">In lower case, without a port.</param>
    public (Route Route, string Path)[] RewrittenObjectsOf(Route from, ReadOnlySpan<char> host, ReadOnlySpan<char> target)
    {
        if (Settings.Rewrites.Find(host, PathOf(target))?.Apply(PathOf(target)) is not { } path)
            return [];
        var route = FirstAtServerOf(from, Fitting(path));
        return path.EndsWith('/') && route.Behavior.Pages.Index is { } index
            ? [(route, path), (FirstAtServerOf(from, Fitting(path + index)), path + index)]
            : [(route, path)];
    }

    private static ReadOnlySpan<char> PathOf(ReadOnlySpan<char> target) =>
        target.IndexOf('?') is >= 0 and var query ? target[..query] : target;

    private static bool IsPlain(ReadOnlySpan<char> path) =>
        Ascii.IsValid(path) && !path.ContainsAny(ReadInSeveralWays) && path.IndexOf("//") < 0 && path.IndexOf("/./") < 0;

    private static Func<Route, bool> Fitting(string path) => route => route.Fits(PathForm.Of(path));

    [GeneratedRegex(";[^/]*")]
    private static partial Regex Parameters();

    [GeneratedRegex(@"/(\.?/)+")]
    private static partial Regex EmptySegments();

    /// <summary>No redirect fits, and the rules of no other route count for the path.</summary>
    private bool IsJudgedOnlyBy(Route route, ReadOnlySpan<char> host, ReadOnlySpan<char> path)
    {
        var name = (host.IndexOf(':') is >= 0 and var port ? host[..port] : host).TrimEnd('.');
        if (Settings.Redirects.Find(name, path) is not null || OtherReadingsOf(route, path) is not [])
            return false;
        foreach (var (target, rewritten) in RewrittenObjectsOf(route, name, path))
        {
            if (!ReferenceEquals(target, route) || OtherReadingsOf(route, rewritten) is not [])
                return false;
        }

        return true;
    }

    /// <summary>A quick test for a plain path. True if a route fits it with or without a last slash, before one fits it as it is.</summary>
    private bool FitsEarlierWithOtherEnd(ReadOnlySpan<char> path)
    {
        var other = path.EndsWith('/') ? path[..^1] : string.Concat(path, "/");
        foreach (var route in Routes)
        {
            if (route.Fits(path))
                return _hidden.Length > 0 && FitsHidden(other);
            if (route.Fits(other))
                return true;
        }

        return false;
    }

    private bool FitsHidden(ReadOnlySpan<char> path)
    {
        foreach (var hidden in _hidden)
        {
            if (Routes[hidden.Position].Fits(path))
                return true;
        }

        return false;
    }

    private Route[] LooseRoutesOf(Route from, string reading)
    {
        var decoded = Uri.UnescapeDataString(Uri.UnescapeDataString(reading)).Replace('\\', '/');
        var plain = EmptySegments().Replace(Parameters().Replace(decoded, ""), "/");
        var withOtherEnd = plain.EndsWith('/') ? plain[..^1] : plain + '/';
        var asItEnds = FirstAtServerOf(from, route => Fits(route, plain));

        // A pattern stands for both ends. So a wider pattern behind the path's own one does not close that path.
        var withEitherEnd = FirstAtServerOf(from, route => Fits(route, plain) || Fits(route, withOtherEnd));
        return [asItEnds, withEitherEnd];

        static bool Fits(Route route, string path) =>
            FileSystemName.MatchesSimpleExpression(Uri.UnescapeDataString(route.Behavior.Cache.Path), path);
    }

    /// <summary>At another server, the same path is another object. So a route to that server neither guards nor opens it.</summary>
    private Route FirstAtServerOf(Route from, Func<Route, bool> fits)
    {
        var position = Array.FindIndex(Routes, route => route.Behavior.SharesServerWith(from.Behavior) && fits(route));
        return position < 0 ? from : WithHidden(position, fits);
    }

    /// <summary>The route at a position, with the hidden behaviors behind it that guard a path.</summary>
    private Route WithHidden(int position, Func<Route, bool> fits)
    {
        var route = Routes[position];
        foreach (var hidden in _hidden)
        {
            var isShadowed = hidden.Position > position && fits(Routes[hidden.Position]);
            if (isShadowed && !hidden.Exceptions.Select(Routes.ElementAt).Any(fits))
                route = route with { Hidden = [.. route.Hidden, Routes[hidden.Position].Behavior] };
        }

        return route;
    }
}

/// <summary>The paths of a site that have the same behavior.</summary>
internal sealed record Route(Site Site, Behavior Behavior, PathLog Log) : IHitRoute
{
    /// <summary>The text around the stars of the pattern. Empty for a pattern with a question mark.</summary>
    private readonly string[] _texts = Behavior.Cache.Pattern.AsSpan().ContainsAny('?', '\\') ? [] : Behavior.Cache.Pattern.Split('*');

    public string? KeyPrefix => Site.KeyPrefix;

    /// <summary>The hidden behaviors that fit the path of one request. Their <see cref="Behavior.OwnGuards"/> act too.</summary>
    public Behavior[] Hidden { get; init; } = [];

    /// <summary>A request has only one signature, so the key group of a hidden behavior replaces that of a wider one.</summary>
    public string? SignedBy => (Array.FindLast(Hidden, hidden => hidden.OwnGuards.SignedBy is not null) ?? Behavior).SignedBy;

    public bool IsHttpsOnly => Behavior.IsHttpsOnly || Array.Exists(Hidden, hidden => hidden.OwnGuards.IsHttpsOnly);

    /// <summary>Null for <c>all</c>.</summary>
    public IReadOnlyList<string>? Methods => Hidden.Aggregate(
        Behavior.Methods, (methods, hidden) => hidden.OwnGuards.Methods is { } own ? [.. own.Intersect(methods ?? own)] : methods);

    public bool Allows(string method) => Behavior.Allows(method) && Methods?.Contains(method) != false;

    /// <param name="ofServer">The limit without <c>max-upload</c>. Null for none.</param>
    public long? MaxUpload(long? ofServer) =>
        Hidden.Select(hidden => hidden.OwnGuards.MaxUpload).Append(Behavior.MaxUpload ?? ofServer).Min();

    /// <summary>A request with these cookies neither gets a copy nor leaves one.</summary>
    public bool SkipsCache(string[] cookies)
    {
        foreach (var hidden in Hidden)
        {
            if (hidden.OwnGuards.SkipsCache || (hidden.OwnGuards.HasBypassCookies && hidden.IsBypassedBy(cookies)))
                return true;
        }

        return !Behavior.Cache.IsCached || Behavior.IsBypassedBy(cookies);
    }

    public bool Replaces(int status) => status >= 400 && Behavior.Pages.MayReplace(status);

    public bool Admits(in PlainRequest request, IPAddress? client)
    {
        if (Behavior.BypassCookies is not null && Behavior.IsBypassedBy(CookieFilter.CookiesOf(request.Headers())))
            return false;
        return Behavior.Limits is null || new ViewerCheck(client).Check(this) is null;
    }

    /// <summary>Changes the headers of a response for a viewer.</summary>
    public void Finish(int status, IHeaderDictionary response)
    {
        InternalHeaders.Remove(response);
        Behavior.ResponseHeaders.Apply(status, response);
    }

    /// <summary>A single edge without private paths leaves the cookies of a signature to its origin.</summary>
    public CookieFilter CookiesFor(string method) => CookieFilter.For(method, Behavior.Cookies, Behavior.Cache.IsCached) with
    {
        OwnPrefix = KeyPrefix is not null || Site.HasPrivatePaths ? Signature.CookiePrefix : null,
        Hidden = Site.StickyCookies,
    };

    public void WriteHeaders(int status, ReadOnlySpan<byte> lines, IBufferWriter<byte> output) =>
        Behavior.ResponseHeaders.Apply(status, lines, output);

    public void CountHit() => Log.Answered(isHit: true, isError: false);

    public void CountSent(long bytes) => Log.CountSent(bytes);

    /// <summary>Most patterns have one star. They need no search.</summary>
    /// <param name="path">In its <see cref="PathForm"/>.</param>
    public bool Fits(ReadOnlySpan<char> path) => _texts is [var first, var last] ? path.StartsWith(first) && path[first.Length..].EndsWith(last) : Behavior.Cache.Matches(path);
}
