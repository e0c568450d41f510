using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Values;
using Akka.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The checked settings of a distribution. The node that takes a change and each edge read them with this code.</summary>
/// <param name="Hosts">Its host names besides the one that the network gives it.</param>
/// <param name="Asks">True for <c>when-cut-off = ask</c>.</param>
/// <param name="Certificate">The name of two files in each edge's folder of certificates.</param>
/// <param name="Behaviors">In order. The last one fits every path.</param>
internal sealed partial record Distribution(IReadOnlyList<string> Hosts, bool Asks, string? Certificate, IReadOnlyList<Behavior> Behaviors)
{
    public const string PathMeaning = "the paths that the other settings are for, such as \"/images/*\"";

    private const string KeysWhenCutOff = "keys-when-cut-off";

    /// <summary>See <see cref="Spellings"/>.</summary>
    public IReadOnlyList<string> Misleading { get; init; } = [];

    public Shadowing Shadowing => field ??= new Shadowing(Behaviors);

    public UrlRules Redirects { get; private init; } = UrlRules.None;
    public UrlRules Rewrites { get; private init; } = UrlRules.None;

    public TrafficAlarm? Alarm { get; private init; }

    /// <summary>An edge without a lease still serves private content, although a key may have been withdrawn.</summary>
    public bool TrustsKeysWhenCutOff { get; private init; }

    /// <summary>The network orders certificates for the hosts.</summary>
    public bool UsesAcme { get; private init; }

    /// <summary>The bytes that each origin with a budget may send in a day.</summary>
    public Dictionary<string, long> Budgets => Smallest(Behaviors.SelectMany(behavior => behavior.Budgets));

    /// <summary>Of several budgets for one origin, the smallest counts.</summary>
    public static Dictionary<string, long> Smallest(IEnumerable<KeyValuePair<string, long>> budgets) =>
        budgets.GroupBy(budget => budget.Key).ToDictionary(origin => origin.Key, origin => origin.Min(budget => budget.Value));

    /// <summary>Describes the settings that decide which content a URL has. Copies stay in use as long as this text stays the same.</summary>
    public string Content => string.Join('\n', Behaviors.Reverse().SkipWhile(behavior => behavior.Content == Behaviors[^1].Content)
        .Prepend(Behaviors[^1]).Select(behavior => $"{behavior.Cache.Path} {behavior.Content}")) + Rewrites;

    /// <exception cref="ConfigurationException">One line that names the wrong setting.</exception>
    public static Distribution Read(string json, NetworkSettings network, string name = "distribution")
    {
        if (json.Length > SettingsDocument.MaxBytes)
            throw new ConfigurationException($"{name} has {json.Length} bytes of settings: at most {SettingsDocument.MaxBytes} are possible");
        var block = SettingsBlock.Of(SettingsDocument.ToHocon(Presets.Expand(JsonNode.Parse(json)!.AsObject())), name,
        [
            "hosts", "when-cut-off", "certificate", "acme", "behaviors", TrafficAlarm.Key, UrlRules.Redirects, UrlRules.Rewrites,
            KeysWhenCutOff, .. Behavior.Keys,
        ]);
        var usual = Behavior.Read("*", block, block, network);
        var behaviors = new List<Behavior>();
        var misleading = Spellings.Misleading(block, path: null).ToList();
        foreach (var special in block.Blocks("behaviors", ["path", .. Behavior.Keys]))
        {
            var path = special.Text("path", PathMeaning);
            RequirePattern(special, path, behaviors);
            behaviors.Add(Behavior.Read(path, special, block, network));
            misleading.AddRange(Spellings.Misleading(special, path));
        }

        StickyCookie.RequireOneListEach([.. behaviors, usual], name);
        string[] hosts = [.. block.Words("hosts").Select(host => HostNames.Read(block, host, network.Domain)).Distinct()];
        if (Array.Find(hosts, host => host.EndsWith($".{network.Domain}", StringComparison.Ordinal) && DistributionId.IsId(host.Split('.')[0])) is { } given)
            throw block.Fault("hosts", $"has {given}, but only the network gives such names: choose another name");
        var certificate = block.Has("certificate") ? Name(block, "certificate") : null;
        var asks = block.Word("when-cut-off", ["serve", "ask"]) == "ask";
        var trustsKeys = block.Word(KeysWhenCutOff, ["refuse", "trust"]) == "trust";
        if (asks && trustsKeys)
            throw block.Fault(KeysWhenCutOff, "= trust would break the time bound of when-cut-off = ask: keep one of them");
        var read = new Distribution(hosts, asks, certificate, [.. behaviors, usual])
        {
            TrustsKeysWhenCutOff = trustsKeys,
            UsesAcme = block.Switch("acme", false),
            Alarm = TrafficAlarm.Read(block),
            Misleading = [.. misleading, .. behaviors.Append(usual).Select(Spellings.OfHostHeader).OfType<string>().Distinct()],
        };
        return read.WithUrlRules(block, Serves);

        bool Serves(string host) =>
            hosts.Contains(host) || read.HasHost(host) || host.EndsWith($".{network.Domain}", StringComparison.Ordinal);
    }

    /// <summary>One line for each hidden behavior, guard with a gap, and rule that misses its aim. Such settings are accepted.</summary>
    public IReadOnlyList<string> WarningsAt(LocalSettings edge) =>
    [
        .. Shadowing.Warnings, .. ForwardingSettings.OverlapWarnings(Behaviors, edge.TrustedProxies),
        .. Redirects.Warnings, .. Rewrites.Warnings, .. Behaviors.Select(behavior => behavior.BypassWarning).OfType<string>(),
    ];

    /// <summary>Adds the redirects and rewrites, and refuses those that cannot act.</summary>
    /// <param name="serves">Requests for a host reach the distribution.</param>
    public Distribution WithUrlRules(SettingsBlock block, Func<string, bool> serves)
    {
        var (redirects, rewrites) = (Read(UrlRules.Redirects), Read(UrlRules.Rewrites));
        if (redirects.All.FirstOrDefault(rule => redirects.LeadsInCircle(rule, Hosts)) is { } endless)
        {
            throw block.Fault(UrlRules.Redirects,
                $"lead from {endless.Host}{endless.From} to redirects without end: narrow host or path, and use https-only for HTTPS");
        }

        foreach (var folder in rewrites.All.Select(rule => rule.From.ToString()).Where(path => path.EndsWith('/')))
        {
            if (Behaviors.First(behavior => behavior.Cache.Matches(folder)).Pages.Index is { } index)
                throw block.Fault(UrlRules.Rewrites, $"has the path {folder}, but index-object acts first: write {folder}{index}");
        }

        return this with { Redirects = redirects, Rewrites = rewrites };

        UrlRules Read(string key)
        {
            var rules = UrlRules.Read(block, key);
            return rules.All.Select(rule => rule.Host).OfType<string>().FirstOrDefault(host => !serves(host)) is { } other
                ? throw block.Fault(key, $"has the host {other}, which is not served: add it to hosts")
                : rules;
        }
    }

    /// <param name="behaviors">Those that stand before it.</param>
    public static void RequirePattern(SettingsBlock special, string path, List<Behavior> behaviors)
    {
        if (!Pattern().IsMatch(PathForm.Escape(path)))
            throw special.Fault("path", $"= {path} is not a pattern: begin with / or *, and write the rest as in a URL "
                + "without needless escapes, such as \"/images/*.jpg\" or \"/a%20b\"");
        if (behaviors.Find(earlier => Covers(earlier.Cache.Path, path)) is { } first)
            throw special.Fault("path", $"= {path} is never used, because {first.Cache.Path} stands before it: "
                + "put the narrower pattern first");
    }

    /// <summary>A distribution may use only listed buckets, because the edge's credentials may read others too.</summary>
    /// <param name="path">Of the block with the edge's own settings.</param>
    public void RequireBuckets(LocalSettings local, string path)
    {
        var buckets = Behaviors.SelectMany(behavior => behavior.Servers).Where(OriginAddress.IsBucket).Select(OriginAddress.BucketOf);
        if (buckets.Except(local.Buckets.Keys).FirstOrDefault() is { } name)
            throw new ConfigurationException(
                $"{path}.buckets does not list {name}: add \"{name}\" {{ region = ... }} to the edge's own file");
    }

    /// <summary>The settings name the host, or a wildcard that covers it.</summary>
    /// <param name="host">In lower case.</param>
    public bool HasHost(string host) => !host.StartsWith('*') && (Hosts.Contains(host) || Hosts.Contains($"*{HostNames.BehindStar(host)}"));

    /// <summary>Why new settings cannot have <c>acme = on</c>. An edge still serves stored ones as well as it can.</summary>
    public string? AcmeRefusal(NetworkSettings network) =>
        !UsesAcme ? null
        : network.Acme is null ? $"needs {NetworkSettings.Path}.acme with directory and secret-file, which {network.Node} lacks"
        : Certificate is null && Hosts.FirstOrDefault(host => !HostNames.IsOrderable(host)) is { } other
            ? $"cannot order a certificate for {other}: name files for it with certificate = NAME"
        : Certificate is null && Behaviors.Any(behavior => behavior.Redirects)
            ? "orders no certificates for the names that redirect = on leads to: name files for them with certificate = NAME"
        : network.HasLocalDomain && !Hosts.Any(HostNames.IsOrderable) ? "has no name to order for: add one, such as hosts = www.example.com"
        : null;

    public static string HostName(SettingsBlock block, string key, string host) => Host().IsMatch(host) && Uri.CheckHostName(host) is not UriHostNameType.Unknown
        ? host.ToLowerInvariant()
        : throw block.Fault(key, $"has '{host}', which is not a host name: write such as www.example.com, without http:// and port");

    public static bool IsPattern(string text) => Pattern().IsMatch(text);

    /// <summary>A name of a key, a key group or a certificate.</summary>
    public static bool IsName(string text) => PlainName().IsMatch(text);

    public static string Name(SettingsBlock block, string key) =>
        block.Text(key, "") is var text && IsName(text) ? text : throw block.Fault(key, $"= {text} is not a name: use up to 64 letters, digits, '.', '_' and '-'");

    /// <summary>Every path that fits the second pattern fits the first one.</summary>
    private static bool Covers(string first, string second) => first == second || (first.EndsWith('*') && second.StartsWith(first[..^1], StringComparison.Ordinal));

    /// <summary>A key has no escapes for letters, digits and <c>-._~</c>, so a pattern with them would fit nothing.</summary>
    [GeneratedRegex(@"^[/*]([A-Za-z0-9\-._~!$&'()*+,;=:@/?]|%(?!2[DE]|3[0-9]|[46][1-9A-F]|[57][0-9A]|5F|7E)[0-9A-F]{2}){0,255}\z")]
    private static partial Regex Pattern();

    [GeneratedRegex(@"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}\z")]
    private static partial Regex PlainName();

    [GeneratedRegex(@"^[A-Za-z0-9.-]{0,252}[A-Za-z0-9]\z")]
    private static partial Regex Host();
}
