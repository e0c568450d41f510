using System.Buffers;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Values;

namespace Actors.Edge.Settings;

/// <summary>Reads the settings <c>query</c> and <c>cookies</c>.</summary>
internal static class KeyParts
{
    private static readonly SearchValues<char> NotInNames = SearchValues.Create("?,;&=|\\\n");

    /// <summary>Only a block has stars. A star in a plain list is a character of the name, and stored lists keep their meaning.</summary>
    public static bool HasPatterns(SettingsBlock block, string key) =>
        block.Has(key) && block.IsBlock(key) && block.Block(key).Names.Any(name => !name.All(char.IsAsciiDigit));

    /// <param name="isSingle">A single edge also takes any switch, and each word in its lists is a name.</param>
    /// <returns>Null for all names.</returns>
    public static NameFilter? Read(SettingsBlock block, string key, bool isSingle)
    {
        if (!block.Has(key))
            return null;
        if (HasPatterns(block, key))
        {
            var lists = block.Block(key, "only", "except");
            return new NameFilter(lists.Has("only") ? Patterns(lists, "only") : null, Patterns(lists, "except"));
        }

        var words = block.Words(key);
        return (isSingle, words is [var word] ? word : "") switch
        {
            (true, _) when !block.IsText(key) => new NameFilter(words),
            (_, "all" or "on" or "true") => null,
            (_, "none" or "off" or "false") => NameFilter.None,
            (true, _) => block.Switch(key, true) ? null : NameFilter.None,
            _ => new NameFilter(words),
        };
    }

    public static IReadOnlyList<string> Patterns(SettingsBlock block, string key) =>
        block.Words(key)
            .FirstOrDefault(word => word.AsSpan().ContainsAny(NotInNames) || word.ToLowerInvariant() is "all" or "none") is { } odd
            ? throw block.Fault(key, $"has '{odd.ReplaceLineEndings(" ")}': list names, with * for any text, such as [id, \"utm_*\"]")
            : block.Words(key);
}
