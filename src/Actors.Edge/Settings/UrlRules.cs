using System.Text.Json.Nodes;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Akka.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The redirects or the rewrites of a distribution. The first rule that fits counts.</summary>
internal sealed class UrlRules
{
    public const string Redirects = "redirects";
    public const string Rewrites = "rewrites";

    /// <summary>Browsers give up after so many.</summary>
    private const int MaxRedirects = 20;

    public static readonly UrlRules None = new();

    private readonly List<UrlRule> _rules = [];

    // Positions in the list. A site that has moved may have thousands of exact paths.
    private readonly Dictionary<string, List<int>> _exact = new(StringComparer.Ordinal);
    private readonly List<int> _withStar = [];

    private UrlRules()
    {
    }

    public bool IsEmpty => _rules.Count == 0;
    public IReadOnlyList<UrlRule> All => _rules;

    /// <summary>The names that rules are for, without wildcards.</summary>
    public IReadOnlyList<string> Hosts =>
        field ??= [.. _rules.Select(rule => rule.Host).OfType<string>().Where(host => host[0] != '*').Distinct()];

    public IEnumerable<string> Warnings => _rules.Where(rule => rule.Variable is not null).Select(rule =>
        $"the rule for {rule.From} leads to {rule.To}, where {rule.Variable} stays text: write * for what the star in path has matched");

    /// <param name="key"><see cref="Redirects"/> or <see cref="Rewrites"/>.</param>
    public static UrlRules Read(SettingsBlock block, string key)
    {
        if (!block.IsSet(key))
            return None;
        var rules = new UrlRules();
        foreach (var item in block.Blocks(key, key == Redirects ? ["host", "path", "to", "status"] : ["host", "path", "to", "reverse"]))
        {
            var rule = UrlRule.Read(item, isRedirect: key == Redirects);

            // Stored settings may have a rule for each spelling of a path.
            if (rules.Find(rule.Host, rule.From.ToString()) is { } earlier && HasOneSpelling(earlier) && HasOneSpelling(rule))
                throw item.Fault("path", $"= {rule.From} is never used, because {earlier.From} stands before it: swap the two rules");
            rules.Add(rule);
        }

        return rules;

        static bool HasOneSpelling(UrlRule rule) => PathForm.Decode(rule.From.ToString(), PathForm.Ambiguous) is null;
    }

    /// <summary>The rewrites of stored settings, which this edge need not have loaded.</summary>
    public static UrlRules RewritesIn(string json)
    {
        try
        {
            return Read(SettingsBlock.Of(SettingsDocument.ToHocon(JsonNode.Parse(json)), "distribution", []), Rewrites);
        }
        catch (ConfigurationException)
        {
            return None;        // an edge has no copies for settings that it cannot read
        }
    }

    /// <param name="host">In lower case, without a port.</param>
    public UrlRule? Find(ReadOnlySpan<char> host, ReadOnlySpan<char> path)
    {
        var normal = PathForm.Of(path);
        var exact = _exact.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(normal, out var positions) ? positions : null;
        var first = Math.Min(FirstOf(exact, host, path, normal), FirstOf(_withStar, host, path, normal));
        return first < _rules.Count ? _rules[first] : null;
    }

    /// <summary>The paths that are rewritten to an invalidation's target. The edge must remove their copies too.</summary>
    /// <param name="target">A path with or without a query, the beginning of paths with a star, or a tag.</param>
    public IEnumerable<string> SourcesOf(string target)
    {
        if (IsEmpty || !target.StartsWith('/'))
            return [];
        var path = UrlText.Of(new Uri($"http://host{target}")).Split('?')[0];
        var name = PurgeName.Of(path);
        return _rules.SelectMany(rule => (string?[])[rule.SourceOf(path), AsPurged(rule).SourceOf(name)]).OfType<string>().Distinct();

        // A purge covers all spellings of a path, and so also the spelling that the rule has.
        static UrlRule AsPurged(UrlRule rule) =>
            rule with { To = new PathPattern(PurgeName.Of(rule.To.Start), rule.To.End is { } end ? PurgeName.Of(end) : null) };
    }

    /// <summary>Follows one example of a redirect, as long as it stays with the distribution.</summary>
    /// <param name="hosts">Those of the distribution.</param>
    public bool LeadsInCircle(UrlRule start, IReadOnlyList<string> hosts)
    {
        var url = new Uri($"http://{start.Host?.Replace('*', 'x') ?? "host.invalid"}{start.From.With("x")}");
        for (var i = 0; i < MaxRedirects; i++)
        {
            if (Find(url.Host, url.AbsolutePath) is not { } rule)
                return false;
            if (!Uri.TryCreate(url, rule.LocationOf(url.AbsolutePath, ""), out var next))
                return false;
            var staysHere = next.IsDefaultPort && (next.Host == url.Host || hosts.Contains(next.Host));
            if (!staysHere)
                return false;
            url = next;
        }

        return true;
    }

    public override string ToString() =>
        string.Concat(_rules.Select(rule => $"\n{rule.Host}{rule.From} {rule.To}{(rule.Reverses ? "" : " one way")}"));

    private void Add(UrlRule rule)
    {
        var path = rule.From.NormalStart;
        var positions = rule.From.HasStar ? _withStar : _exact[path] = _exact.GetValueOrDefault(path) ?? [];
        positions.Add(_rules.Count);
        _rules.Add(rule);
    }

    private int FirstOf(List<int>? positions, ReadOnlySpan<char> host, ReadOnlySpan<char> path, ReadOnlySpan<char> normal)
    {
        for (var i = 0; i < positions?.Count; i++)
        {
            if (_rules[positions[i]].Fits(host, normal) && !_rules[positions[i]].IsDoneWith(path))
                return positions[i];
        }

        return int.MaxValue;
    }
}
