using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Values;

namespace Actors.Edge.Settings;

/// <summary>One redirect or rewrite.</summary>
/// <param name="Host">A name, a wildcard such as <c>*.shop.test</c>, or null for each host.</param>
/// <param name="Status">Of a redirect. Null leaves it to the method.</param>
internal sealed partial record UrlRule(string? Host, PathPattern From, PathPattern To, int? Status)
{
    private static readonly string[] Statuses = ["301", "302", "303", "307", "308"];

    /// <summary>A rewrite also acts backwards, on the origin's <c>Location</c>.</summary>
    public bool Reverses { get; private init; } = true;

    /// <summary>A variable of nginx in <see cref="To"/>, which stays text here. Null for none.</summary>
    public string? Variable => Variables().Match(To.ToString()) is { Success: true } found ? found.Value : null;

    /// <summary>As from <c>/%40*</c> to <c>/@*</c>.</summary>
    private bool ChangesOnlySpelling { get; init; }

    public static UrlRule Read(SettingsBlock block, bool isRedirect)
    {
        var path = block.Has("path") ? PathForm.Escape(block.Text("path", "")) : "/*";
        if (!IsPath(path))
            throw block.Fault("path", $"= {path} is not a path with at most one star and no query: write such as \"/old/*\" or \"/a%20b\"");
        var example = isRedirect ? "\"/new/*\" or \"https://www.example.com/*\"" : "\"/new/*\"";
        var to = PathForm.Escape(block.Text("to", $"where the rule leads, such as {example}"));
        var isValid = isRedirect ? Location().IsMatch(to) && to.AsSpan().Count('*') <= 1 : IsPath(to) && !HasDotSegment(to);
        if (!isValid)
            throw block.Fault("to", $"= {to} is not possible: write such as {example}, with at most one star");
        int? status = block.Has("status") ? int.Parse(block.Word("status", Statuses), CultureInfo.InvariantCulture) : null;
        var rule = new UrlRule(HostIn(block), PathPattern.Of(path), PathPattern.Of(to), status)
        {
            Reverses = isRedirect || block.Switch("reverse", true),
            ChangesOnlySpelling = path != to && PathForm.Of(path).SequenceEqual(PathForm.Of(to)),
        };
        return rule.To.HasStar && !rule.From.HasStar ? throw block.Fault("to", $"= {to} has a star, so path needs one too") : rule;
    }

    /// <summary>An origin may read such a path as another one. A star that takes a part of a segment can make one.</summary>
    public static bool HasDotSegment(string path) => OriginAddress.MayLeaveFolder(path) || path.Split('/').Contains(".");

    /// <param name="host">In lower case, without a port.</param>
    public bool Fits(ReadOnlySpan<char> host, ReadOnlySpan<char> path) => From.Fits(path) && IsFor(host);

    /// <summary>The path has the spelling to which the rule leads, so a redirect would never end.</summary>
    /// <param name="path">It must fit.</param>
    public bool IsDoneWith(ReadOnlySpan<char> path) => ChangesOnlySpelling && path.SequenceEqual(Apply(path));

    /// <param name="path">It must fit.</param>
    public string Apply(ReadOnlySpan<char> path) => To.With(From.StarIn(path));

    /// <summary>Where a redirect leads.</summary>
    /// <param name="query">Empty, or with its question mark. It follows the rule's own query.</param>
    public string LocationOf(string path, string query)
    {
        var url = To.Start.Contains('?', StringComparison.Ordinal) ? To.With(ForQuery(From.StarIn(path))) : Apply(path);

        // With two slashes from the viewer, a path would name another server.
        if (!To.Start.StartsWith("//", StringComparison.Ordinal))
            url = WithOneSlash(url);
        if (query.Length <= 1)
            return url;
        var end = url.IndexOf('#', StringComparison.Ordinal) is >= 0 and var fragment ? fragment : url.Length;
        return url.Insert(end, url.AsSpan(0, end).Contains('?') ? $"&{query[1..]}" : query);
    }

    /// <summary>The server to which a redirect leads, such as <c>//shop.test</c>. Null unless it keeps the path as it is.</summary>
    public string? ServerFor(string path)
    {
        var location = LocationOf(path, "");
        if (!location.EndsWith(path, StringComparison.Ordinal))
            return null;
        var server = location[..^path.Length];
        return server.Split('/') is [_, "", [_, ..]] ? server : null;
    }

    /// <summary>A URL from the origin of a rewritten request, as the viewer must ask for it.</summary>
    /// <param name="site">Such as <c>https://shop.test</c>.</param>
    public string ForViewer(string url, string site)
    {
        var start = url.StartsWith($"{site}/", StringComparison.Ordinal) ? site.Length : 0;
        var end = url.IndexOfAny(['?', '#']) is >= 0 and var query ? query : url.Length;
        var path = url[start..end];
        var isOnOtherServer = path.StartsWith("//", StringComparison.Ordinal);
        var knowsPrefix = From.Start.Length > To.Start.Length && From.Fits(path);
        var isReversible = Reverses && To.HasStar && To.Fits(path);
        return !isReversible || isOnOtherServer || knowsPrefix
            ? url
            : url[..start] + WithOneSlash(From.With(To.StarIn(path))) + url[end..];
    }

    /// <summary>The viewers' paths that a rewrite leads to some paths of the origin. Null for none.</summary>
    /// <param name="target">A path, or the beginning of paths with a star. The result has the same form, and may cover too much.</param>
    public string? SourceOf(string target)
    {
        var all = From.HasStar ? $"{From.Start}*" : From.Start;
        if (target is not [.. var start, '*'])
            return !To.Fits(target) ? null : To.HasStar ? From.With(To.StarIn(target)) : all;
        if (To.Start.StartsWith(start, StringComparison.Ordinal))
            return all;
        if (!To.HasStar || !start.StartsWith(To.Start, StringComparison.Ordinal))
            return null;
        return To.End is "" ? $"{From.Start}{start[To.Start.Length..]}*" : all;
    }

    /// <summary>Escapes the characters that are text in a path, and mean something in a query.</summary>
    private static string ForQuery(ReadOnlySpan<char> path) =>
        string.Concat(path.ToString().Select(letter => letter is '&' or '+' or '=' or ';' ? Uri.HexEscape(letter) : $"{letter}"));

    private static string WithOneSlash(string url) => url is ['/', '/' or '\\', ..] ? $"/{url.TrimStart('/', '\\')}" : url;

    private static bool IsPath(string text) =>
        text[0] == '/' && Distribution.IsPattern(text) && !text.Contains('?', StringComparison.Ordinal) && text.AsSpan().Count('*') <= 1;

    private static string? HostIn(SettingsBlock block)
    {
        if (!block.Has("host"))
            return null;
        var host = block.Text("host", "");
        return host is ['*', '.', .. var parent]
            ? $"*.{Distribution.HostName(block, "host", parent)}"
            : Distribution.HostName(block, "host", host);
    }

    private bool IsFor(ReadOnlySpan<char> host) =>
        Host is null || host.SequenceEqual(Host) || (Host[0] == '*' && HostNames.BehindStar(host).SequenceEqual(Host.AsSpan(1)));

    /// <summary>A star stands only behind the server's name, so that no viewer chooses the server.</summary>
    [GeneratedRegex(@"^((https?:)?//[A-Za-z0-9.-]+(:[0-9]{1,5})?(/|\z)|/(?!/))[A-Za-z0-9\-._~!$&'()*+,;=:@/?#%]{0,2000}\z")]
    private static partial Regex Location();

    /// <summary>Not each word behind a dollar sign, because OData has paths such as <c>/$metadata</c>.</summary>
    [GeneratedRegex(@"\$([0-9]|request_uri|uri|args|is_args|query_string|host|scheme)")]
    private static partial Regex Variables();
}
