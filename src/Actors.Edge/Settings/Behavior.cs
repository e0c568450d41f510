using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;

namespace Actors.Edge.Settings;

/// <summary>The settings for the paths that fit one pattern.</summary>
internal sealed record Behavior
{
    public static readonly string[] Keys =
    [
        "origin", "second-origin", "fail-over-on", "origin-timeout", "shield", "budget", "second-budget", "methods", "cache",
        "min-time", "default-time", "max-time", "error-time", "query", "headers", "cookies", "signed-by", "redirect", "origin-host",
    ];

    private const long MinBudget = 10_000_000;

    private static readonly string[] AllMethods = ["GET", "HEAD", "OPTIONS", "PUT", "POST", "PATCH", "DELETE"];
    private static readonly string[] FailOverStatuses = ["400", "403", "404", "416", "429", "500", "502", "503", "504"];

    /// <summary>The pattern, the times and the query parts.</summary>
    public required HttpCacheBehavior Cache { get; init; }

    /// <summary>Servers with the same content, such as <c>http://127.0.0.1:9000</c>. At least one.</summary>
    public required IReadOnlyList<string> Origins { get; init; }

    public required IReadOnlyList<string> SecondOrigins { get; init; }
    public required IReadOnlyList<int> FailOverOn { get; init; }
    public required TimeSpan OriginTimeout { get; init; }

    /// <summary>See <see cref="OriginHosts"/>.</summary>
    public required string OriginHost { get; init; }

    public OriginNames OriginNames => field ??= new(Origins.Concat(SecondOrigins), OriginHost);

    /// <summary>The region that asks the origin for all others.</summary>
    public required string? Shield { get; init; }

    public required IReadOnlyList<KeyValuePair<string, long>> Budgets { get; init; }
    public required IReadOnlyList<string> Methods { get; init; }

    /// <summary>The request headers that belong to the key.</summary>
    public required IReadOnlyList<string> Headers { get; init; }

    /// <summary>The cookies that the origin gets. They belong to the key. Null: the origin gets all, and its <c>Vary</c> decides.</summary>
    public required IReadOnlyList<string>? Cookies { get; init; }

    /// <summary>The key group of private paths.</summary>
    public required string? SignedBy { get; init; }

    public required bool Redirects { get; init; }

    /// <inheritdoc cref="Distribution.Content"/>
    public string Content => $"{string.Join(',', Origins)} {string.Join(',', Headers)} {string.Join(',', Cookies ?? ["*"])} {SignedBy is null}"
        + (OriginHost == OriginHosts.Origin ? "" : $" {OriginHost}");

    public CookieFilter CookiesFor(string method) => CookieFilter.For(method, Cookies, dropsAnalytics: Cache.IsCached);

    /// <param name="own">The block of the pattern.</param>
    /// <param name="usual">The block of the distribution, for the settings that <paramref name="own"/> lacks.</param>
    public static Behavior Read(string path, SettingsBlock own, SettingsBlock usual, NetworkSettings network)
    {
        var cache = new HttpCacheBehavior
        {
            Path = path,
            IsCached = Of("cache").Switch("cache", true),
            MinTime = Time("min-time", TimeSpan.Zero),
            DefaultTime = Time("default-time", TimeSpan.FromDays(1)),
            MaxTime = Time("max-time", TimeSpan.FromDays(365)),
            ErrorTime = Time("error-time", TimeSpan.FromSeconds(10)),
            AgesFromArrival = true,
            QueryParts = Some("query") is { } parts ? [.. parts, "_HLS_msn", "_HLS_part", "_HLS_skip"] : null,
        };
        if (cache.MaxTime < cache.MinTime)
            throw own.Fault("min-time", "is longer than max-time: lower it, or raise max-time");
        var (origins, second) = (Servers("origin"), Servers("second-origin"));
        string[] regions = [.. network.Edges.Select(edge => edge.Region).Distinct()];
        return new Behavior
        {
            Cache = cache,
            Origins = origins.Length > 0 ? origins : throw own.Fault("origin", "is missing: the server that has the content, such as \"http://127.0.0.1:9000\""),
            SecondOrigins = second,
            OriginHost = ForwardingSettings.ReadOriginHost(Of("origin-host")),
            FailOverOn = [.. Among("fail-over-on", FailOverStatuses, FailOverStatuses[^4..]).Select(status => int.Parse(status, CultureInfo.InvariantCulture))],
            OriginTimeout = Of("origin-timeout").Time("origin-timeout", TimeSpan.FromSeconds(30), least: TimeSpan.FromMilliseconds(100)),
            Shield = IsSet("shield") ? Of("shield").Word("shield", regions) : null,
            Budgets = [.. Budget("budget", origins), .. Budget("second-budget", second)],
            Methods = Among("methods", AllMethods, AllMethods[..2]) is var methods && methods.Contains("GET")
                ? [.. methods.Union(["HEAD"])]
                : throw Of("methods").Fault("methods", "lacks GET: write such as [GET, HEAD, POST], or all"),
            Headers = [.. Words("headers").Select(name => Distribution.IsName(name) ? name : throw Of("headers").Fault("headers", $"has '{name}', which is not the name of a header"))],
            Cookies = Some("cookies"),
            SignedBy = IsSet("signed-by") ? Distribution.Name(Of("signed-by"), "signed-by") : null,
            Redirects = Of("redirect").Switch("redirect", false),
        };

        SettingsBlock Of(string key) => own.Has(key) ? own : usual;

        TimeSpan Time(string key, TimeSpan otherwise) => Of(key).Duration(key, otherwise);

        IReadOnlyList<string> Words(string key) => Of(key).Words(key) is var words && words is ["none" or "off" or "false"] ? [] : words;

        bool IsSet(string key) => Words(key).Count > 0;

        // Null stands for all.
        IReadOnlyList<string>? Some(string key) => !Of(key).Has(key) || Words(key) is ["all" or "on" or "true"] ? null : Words(key);

        string[] Among(string key, string[] possible, string[] otherwise) => !Of(key).Has(key) ? otherwise : [.. (Some(key) ?? possible).Select(word =>
            Array.Find(possible, known => known.Equals(word, StringComparison.OrdinalIgnoreCase)) ?? throw Of(key).Fault(key, $"has '{word}': possible are {string.Join(", ", possible)}"))];

        string[] Servers(string key) => [.. Words(key).Select(text => Server(Of(key), key, text, network)).Distinct()];

        IEnumerable<KeyValuePair<string, long>> Budget(string key, string[] servers) => IsSet(key) ? servers.Select(server => KeyValuePair.Create(server, BytesPerDay(Of(key), key))) : [];
    }

    private static string Server(SettingsBlock block, string key, string text, NetworkSettings network)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url is not { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" })
            throw block.Fault(key, $"= {text} is not the URL of a server: write such as \"http://127.0.0.1:9000\"");
        var host = url.IdnHost.TrimEnd('.');
        if (host.EndsWith($".{network.Domain}", StringComparison.Ordinal) || network.Listeners.Contains(new NodeAddress(host == "localhost" ? "127.0.0.1" : host, url.Port)))
            throw block.Fault(key, $"= {text} is an edge or node of this network: name the server that has the content");
        return url.GetLeftPart(UriPartial.Authority);
    }

    private static long BytesPerDay(SettingsBlock block, string key)
    {
        var size = new JsonObject { [key] = block.Text(key, "").Replace("per day", "", StringComparison.Ordinal).Trim() };
        var bytes = SettingsBlock.Of(SettingsDocument.ToHocon(size), block.Path, []).Bytes(key, 0);
        return bytes >= MinBudget ? bytes : throw block.Fault(key, "must be at least 10 MB per day");
    }
}
