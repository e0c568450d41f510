using System.Globalization;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Settings;

/// <summary>The settings for the paths that fit one pattern.</summary>
internal sealed record Behavior
{
    public const string NoOrigin = "is missing: the server that has the content, such as \"http://127.0.0.1:9000\"";

    public static readonly string[] SingleEdgeKeys =
    [
        "origin", "second-origin", "fail-over-on", "origin-timeout", "origin-host", "methods", "cache", "min-time", "default-time",
        "max-time", "error-time", "manifest-time", "query", "headers", "cookies", "signed-by", "index-object", "error-pages", "fallback",
        "response-headers", "origin-headers", "compress", "compress-personal", "max-upload", "https-only", "obey-reloads", Presets.Key,
        "bypass-cookies", StickyCookie.Key, .. ViewerLimits.Keys,
    ];

    public static readonly string[] Keys = [.. SingleEdgeKeys, "shield", "budget", "second-budget", "redirect", "detour", "second-copy"];

    public static readonly string[] UsualMethods = ["GET", "HEAD", "OPTIONS", "PUT", "POST", "PATCH", "DELETE"];

    private const long MinBudget = 10_000_000;

    private static readonly string[] FailOverStatuses = ["400", "403", "404", "416", "429", "500", "502", "503", "504"];

    /// <summary>The pattern, the times and the query parts.</summary>
    public required HttpCacheBehavior Cache { get; init; }

    /// <summary>The same for the manifests of videos.</summary>
    public required HttpCacheBehavior ManifestCache { get; init; }

    /// <summary>Servers with the same content, such as <c>http://127.0.0.1:9000</c>. At least one.</summary>
    public required IReadOnlyList<string> Origins { get; init; }

    public required IReadOnlyList<string> SecondOrigins { get; init; }
    public required IReadOnlyList<int> FailOverOn { get; init; }
    public required TimeSpan OriginTimeout { get; init; }

    /// <summary>See <see cref="OriginHosts"/>.</summary>
    public required string OriginHost { get; init; }

    public IReadOnlyList<string> Servers => field ??= [.. Origins.Union(SecondOrigins)];
    public required bool HasOnlyBuckets { get; init; }

    /// <summary>An origin has a path.</summary>
    public required bool HasFolder { get; init; }

    /// <summary>The region that asks the origin for all others.</summary>
    public required string? Shield { get; init; }

    public required IReadOnlyList<KeyValuePair<string, long>> Budgets { get; init; }

    /// <summary>Null for <c>all</c>.</summary>
    public required IReadOnlyList<string>? Methods { get; init; }

    /// <summary>Null if each viewer may ask, at any rate.</summary>
    public required ViewerLimits? Limits { get; init; }

    /// <summary>A request with one of these cookies neither gets a copy nor leaves one.</summary>
    public required NameFilter? BypassCookies { get; init; }

    /// <summary>Null unless a viewer would bypass the cache only to get the page of an anonymous viewer.</summary>
    public string? BypassWarning => BypassCookies?.Only?.FirstOrDefault(name => Cookies?.Passes(name) == false) is { } withheld
        ? $"bypass-cookies of {Cache.Path} has {withheld}, but the origin never gets that cookie: add it to cookies"
        : null;

    public required StickyCookie? StickyCookie { get; init; }

    /// <summary>With one server, there is no choice to remember.</summary>
    public bool IsSticky => StickyCookie is not null && Servers.Count > 1;

    /// <summary>The request headers that belong to the key.</summary>
    public required IReadOnlyList<string> Headers { get; init; }

    /// <summary>The cookies that the origin gets. They belong to the key. Null: the origin gets all, and its <c>Vary</c> decides.</summary>
    public required NameFilter? Cookies { get; init; }

    /// <summary>Headers and cookies become a part of the key by <c>Vary</c>.</summary>
    public string[] Vary => field ??= Cookies is null or { Only: [] } ? [.. Headers] : [.. Headers, "Cookie"];

    /// <summary>The key group of private paths.</summary>
    public required string? SignedBy { get; init; }

    /// <summary>Requests may reach the origin through another region.</summary>
    public required bool TakesDetours { get; init; }

    /// <summary>A second edge of each region keeps what the owner has fetched.</summary>
    public required bool HasSecondCopy { get; init; }

    public required bool Redirects { get; init; }
    public required Pages Pages { get; init; }
    public required HeaderRules ResponseHeaders { get; init; }
    public required HeaderRules OriginHeaders { get; init; }
    public required bool IsHttpsOnly { get; init; }

    /// <summary>A viewer's <c>Cache-Control</c> can send its request to the origin.</summary>
    public required bool ObeysReloads { get; init; }

    /// <summary>Null for the limit of the server.</summary>
    public required long? MaxUpload { get; init; }

    /// <summary>These act even if earlier behaviors hide this one.</summary>
    public Guards OwnGuards { get; private init; } = Guards.None;

    /// <inheritdoc cref="Distribution.Content"/>
    public string Content => $"{string.Join(',', Origins)} {string.Join(',', Headers)} {Cookies?.ToString() ?? "*"} {SignedBy is null}"
        + (OriginHost == OriginHosts.Origin ? "" : $" {OriginHost}") + (OriginHeaders.IsEmpty ? "" : $" {OriginHeaders}")
        + (Cache.Compresses == true ? " compress" : "") + (Cache.CompressesPersonal == true ? " compress-personal" : "")
        + (BypassCookies is null ? "" : $" bypass {BypassCookies}");

    private HashSet<string> Authorities => field ??= [.. Servers.Select(server => new Uri(server).Authority)];

    private Dictionary<string, OriginNames> Names => field ??= Servers.ToDictionary(
        origin => origin, origin => new OriginNames(Servers.Where(other => !OriginAddress.IsBucket(other)).Prepend(origin), OriginHost));

    public static bool IsManifest(ReadOnlySpan<char> path) => path.EndsWith(".m3u8") || path.EndsWith(".mpd");

    public OriginNames NamesOf(string origin) => Names[origin];

    /// <summary>A path means the same for both, apart from the folders of their origins.</summary>
    public bool SharesServerWith(Behavior other) => Authorities.Overlaps(other.Authorities);

    /// <param name="cookies">Each as <c>name=value</c>.</param>
    public bool IsBypassedBy(IEnumerable<string> cookies) =>
        BypassCookies is { } names && cookies.Any(cookie => names.Passes(cookie.Split('=', 2)[0].Trim()));

    /// <summary>No setting allows a tunnel, or <c>TRACE</c>, which would show the <c>origin-headers</c>.</summary>
    public bool Allows(string method) => Methods?.Contains(method) ?? !(HttpMethods.IsConnect(method) || HttpMethods.IsTrace(method));

    /// <param name="own">The block of the pattern.</param>
    /// <param name="usual">The block of the distribution, for the settings that <paramref name="own"/> lacks.</param>
    /// <param name="network">Null for a single edge. Its defaults are those of RFC 9111, and a network has those of CloudFront.</param>
    public static Behavior Read(string path, SettingsBlock own, SettingsBlock usual, NetworkSettings? network)
    {
        var isSingle = network is null;
        var (query, cookies) = (KeyParts.Read(Of("query"), "query", isSingle), KeyParts.Read(Of("cookies"), "cookies", isSingle));
        var cache = CacheWith(OptionalTime("default-time", TimeSpan.FromDays(1)));
        if (cache.MaxTime < cache.MinTime)
            throw own.Fault("min-time", "is longer than max-time: lower it, or raise max-time");
        if (own.Switch("compress-personal", false) && cache.Compresses != true)
            throw own.Fault("compress-personal", "needs compress = on");
        var (origins, second) = (Servers("origin"), Servers("second-origin"));
        var behavior = new Behavior
        {
            Cache = cache,
            ManifestCache = Of("manifest-time").IsSet("manifest-time") ? CacheWith(Time("manifest-time", default)) : cache,
            Origins = origins.Length > 0 || (isSingle && !own.Has("origin")) ? origins : throw own.Fault("origin", NoOrigin),
            SecondOrigins = second,
            HasOnlyBuckets = origins.Concat(second).All(OriginAddress.IsBucket),
            HasFolder = origins.Concat(second).Any(origin => OriginAddress.FolderOf(origin).Length > 0),
            OriginHost = ForwardingSettings.ReadOriginHost(Of("origin-host")),
            FailOverOn = [.. Among("fail-over-on", FailOverStatuses, FailOverStatuses[^4..]).Select(status => int.Parse(status, CultureInfo.InvariantCulture))],
            OriginTimeout = isSingle
                ? Of("origin-timeout").PositiveTime("origin-timeout", TimeSpan.FromSeconds(60))
                : Of("origin-timeout").Time("origin-timeout", TimeSpan.FromSeconds(30), least: TimeSpan.FromMilliseconds(100)),
            Shield = IsSet("shield") ? network!.RegionIn(Of("shield"), "shield") : null,
            Budgets = [.. Budget("budget", origins), .. Budget("second-budget", second)],
            Limits = ViewerLimits.Read(Of),
            BypassCookies = IsSet("bypass-cookies") ? ReadBypassCookies(Of("bypass-cookies"), "bypass-cookies") : null,
            StickyCookie = StickyCookie.Read(Of(StickyCookie.Key)),
            Methods = (isSingle || Of("methods").Has("methods")) && Some("methods") is null ? null
                : Among("methods", UsualMethods, UsualMethods[..2]) is var methods && methods.Contains("GET") ? [.. methods.Union(["HEAD"])]
                : throw Of("methods").Fault("methods", "lacks GET: write such as [GET, HEAD, POST], or all"),
            Headers = [.. Words("headers").Select(name => Distribution.IsName(name) ? name : throw Of("headers").Fault("headers", $"has '{name}', which is not the name of a header"))],
            Cookies = cookies,
            SignedBy = IsSet("signed-by") ? Distribution.Name(Of("signed-by"), "signed-by") : null,
            TakesDetours = Switch("detour", true),
            HasSecondCopy = Switch("second-copy", false),
            Redirects = Switch("redirect", false),
            Pages = Pages.Read(Of),
            ResponseHeaders = HeaderRules.Read("response-headers", own, usual),
            OriginHeaders = HeaderRules.Read("origin-headers", own, usual),
            IsHttpsOnly = Switch("https-only", false),
            ObeysReloads = Switch("obey-reloads", isSingle),
            MaxUpload = Of("max-upload").Has("max-upload") ? Of("max-upload").Bytes("max-upload", 0) : null,
        };
        return behavior with { OwnGuards = Guards.WrittenIn(own, behavior) };

        HttpCacheBehavior CacheWith(TimeSpan? defaultTime) => new()
        {
            Path = path,
            IsCached = Switch("cache", true),
            MinTime = Time("min-time", TimeSpan.Zero),
            DefaultTime = defaultTime,
            MaxTime = OptionalTime("max-time", TimeSpan.FromDays(365)) ?? TimeSpan.MaxValue,
            ErrorTime = OptionalTime("error-time", TimeSpan.FromSeconds(10)),
            AgesFromArrival = !isSingle || Of("manifest-time").IsSet("manifest-time"),
            Query = !isSingle && query?.Only is { } parts ? query with { Only = [.. parts, "_HLS_msn", "_HLS_part", "_HLS_skip"] } : query,
            Compresses = Switch("compress", false),
            CompressesPersonal = Switch("compress-personal", false),
            AddsVariants = !isSingle || IsSet("headers") || cookies is not (null or { Only: [] }),
        };

        bool Switch(string key, bool otherwise) => Of(key).Switch(key, otherwise);

        TimeSpan? OptionalTime(string key, TimeSpan ofNetwork) => isSingle && !Of(key).Has(key) ? null : Time(key, ofNetwork);

        SettingsBlock Of(string key) => own.Has(key) ? own : usual;

        TimeSpan Time(string key, TimeSpan otherwise) => Of(key).Duration(key, otherwise);

        IReadOnlyList<string> Words(string key) => Of(key).Words(key) is var words && words is ["none" or "off" or "false"] ? [] : words;

        bool IsSet(string key) => Words(key).Count > 0;

        // Null stands for all.
        IReadOnlyList<string>? Some(string key) => !Of(key).Has(key) || Words(key) is ["all" or "on" or "true"] ? null : Words(key);

        string[] Among(string key, string[] possible, string[] otherwise) => !Of(key).Has(key) ? otherwise : [.. (Some(key) ?? possible).Select(word =>
            Array.Find(possible, known => known.Equals(word, StringComparison.OrdinalIgnoreCase)) ?? throw Of(key).Fault(key, $"has '{word}': possible are {string.Join(", ", possible)}"))];

        string[] Servers(string key) => [.. Words(key).Select(text => OriginAddress.Read(Of(key), key, text, network)).Distinct()];

        IEnumerable<KeyValuePair<string, long>> Budget(string key, string[] servers) => IsSet(key) ? servers.Select(server => KeyValuePair.Create(server, BytesPerDay(Of(key), key))) : [];
    }

    private static NameFilter ReadBypassCookies(SettingsBlock block, string key) =>
        block.Words(key) is [var word] && Spellings.IsSwitch(word)
            ? throw block.Fault(key, $"= {word} is not the name of a cookie: list names, with * for any text, such as [id, \"session_*\"]")
            : new NameFilter(KeyParts.Patterns(block, key), Except: []);

    private static long BytesPerDay(SettingsBlock block, string key)
    {
        var bytes = block.BytesPer(key, "day");
        return bytes >= MinBudget ? bytes : throw block.Fault(key, "must be at least 10 MB per day");
    }
}
