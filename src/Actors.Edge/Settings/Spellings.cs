using System.Text.RegularExpressions;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Forwarding;

namespace Actors.Edge.Settings;

/// <summary>Finds settings that can be read, but hardly mean what their author wants. Each gets one line.</summary>
/// <remarks>New ones are refused. Stored ones keep their meaning, because another meaning could make a private path public.</remarks>
internal static partial class Spellings
{
    /// <param name="path">The pattern of a behavior. Null for the block of the distribution.</param>
    public static IEnumerable<string> Misleading(SettingsBlock block, string? path)
    {
        string?[] lines = [OfList(block, "query"), OfList(block, "cookies"), OfList(block, "headers"), OfKeyGroup(block)];
        return path is null
            ? lines.OfType<string>()
            : lines.OfType<string>().Select(line => $"{line} (for {path})").Prepend(OfPattern(path)).OfType<string>();
    }

    /// <summary>In CloudFront, this sends the viewer's host to the origin.</summary>
    public static string? OfHostHeader(Behavior behavior) =>
        behavior.OriginHost == OriginHosts.Origin && behavior.Headers.Contains("Host", StringComparer.OrdinalIgnoreCase)
            ? "headers has Host, which is always in the key: leave it out, and write origin-host = viewer to send it to the origin"
            : null;

    public static string? OfPattern(string path) =>
        SeveralPatterns().IsMatch(path) ? $"path = {path} is read as one pattern: write a behavior for each pattern"
        : Query().IsMatch(path) ? $"path = {path} fits no query, because ? stands for one character of the path: leave the query out"
        : null;

    /// <param name="advice">How to say all or none.</param>
    public static string? OfNames(string key, IReadOnlyList<string> names, string advice) =>
        names is [var first, ..] && first.ToLowerInvariant() is "all" or "none" ? AsName(key, first, advice)
        : names.FirstOrDefault(NoName().IsMatch) is { } odd ? AsName(key, odd, advice)
        : null;

    public static string AdviceFor(string key) =>
        key == "headers" ? "write none" : $"write all, none, {key}.only = [\"a*\"] or {key}.except = [\"a*\"]";

    public static string? OfList(SettingsBlock block, string key)
    {
        if (KeyParts.HasPatterns(block, key))
            return null;
        var (words, hasAll) = (block.Words(key), key != "headers");
        var advice = AdviceFor(key);
        return words switch
        {
            ["none" or "off" or "false"] => null,
            ["all" or "on" or "true"] when hasAll => null,
            [var word] when block.IsText(key) && IsSwitch(word) => AsName(key, word, advice),
            _ => OfNames(key, words, advice),
        };
    }

    private static string? OfKeyGroup(SettingsBlock block) => block.Words("signed-by") switch
    {
        [not ("none" or "off" or "false") and var word] when IsSwitch(word) =>
            $"signed-by = {word} is read as the name of a key group: name another group, or write none for public paths",
        _ => null,
    };

    private static string AsName(string key, string word, string advice) =>
        $"{key} has '{word.ReplaceLineEndings(" ")}', which is read as one exact name: list whole names such as [a, b], or {advice}";

    public static bool IsSwitch(string word) =>
        word.ToLowerInvariant() is "all" or "any" or "on" or "true" or "yes" or "none" or "null" or "off" or "false" or "no";

    [GeneratedRegex(@"[*?,;&=|\s]|^!")]
    private static partial Regex NoName();

    /// <summary>As in <c>*.jpg,*.png</c> and <c>*.jpg,png</c>. Other commas are usual in the paths of images.</summary>
    [GeneratedRegex(@"[,;| ](/|\*.)|\*\.\{?\w+[,|]")]
    private static partial Regex SeveralPatterns();

    /// <summary>As in <c>/find?q=*</c>, <c>/find?*</c> and <c>/a.php?print</c>.</summary>
    [GeneratedRegex(@"\?.*[=&]|[^?]\?\*\z|\.\w{3,}\?\w")]
    private static partial Regex Query();
}
