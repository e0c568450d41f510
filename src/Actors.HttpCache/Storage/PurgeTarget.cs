using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage;

internal enum PurgeKind : byte
{
    /// <summary>One URL, with its parts if it is a large object.</summary>
    Url,

    /// <summary>All URLs with the same beginning.</summary>
    Prefix,

    /// <summary>All responses with the same tag.</summary>
    Tag,
}

/// <summary>What a purge removes, in all spellings of a path.</summary>
internal readonly record struct PurgeTarget(PurgeKind Kind, string Text)
{
    private const string TagPrefix = "tag:";

    /// <summary>Stands between the beginning of URLs and a tag. Neither can contain it.</summary>
    private const char Within = '\n';

    private static readonly (string Name, char Separator)[] TagHeaders = [("Cache-Tag", ','), ("Surrogate-Key", ' ')];

    /// <summary>The responses with a tag, of the URLs that begin with <paramref name="prefix"/>.</summary>
    public static PurgeTarget OfTag(string prefix, string tag) => new(PurgeKind.Tag, prefix.Length == 0 ? tag : prefix + Within + tag);

    /// <summary>The <see cref="PurgeName"/> of each URL that the purge names begins with this.</summary>
    public string Prefix { get; } =
        PurgeName.Of(Kind is PurgeKind.Tag ? Text[..Math.Max(0, Text.IndexOf(Within, StringComparison.Ordinal))] : Text);

    /// <summary>No name that the purge covers sorts after this.</summary>
    public string Last => Prefix + (Kind is PurgeKind.Url ? "#\uffff" : "\uffff");

    /// <summary>Null for a purge of URLs.</summary>
    public string? Tag { get; } = Kind is PurgeKind.Tag ? Text[(Text.IndexOf(Within, StringComparison.Ordinal) + 1)..] : null;

    public static IEnumerable<string> TagsOf(IHeaderDictionary response) =>
        TagHeaders.SelectMany(header => response[header.Name]
            .SelectMany(line => HeaderText.Decode(line!).Split(header.Separator, StringSplitOptions.TrimEntries)));

    /// <summary>Reads <c>http://shop.test/a</c>, <c>http://shop.test/images/*</c> or <c>tag:NAME</c>.</summary>
    /// <exception cref="ArgumentException">The text is none of them.</exception>
    public static PurgeTarget Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text.StartsWith(TagPrefix, StringComparison.Ordinal) && text[TagPrefix.Length..].Trim() is { Length: > 0 } tag)
            return new PurgeTarget(PurgeKind.Tag, tag);
        var isPrefix = text.EndsWith('*');
        if (!Uri.TryCreate(isPrefix ? text[..^1] : text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new ArgumentException($"'{text}' is nothing to purge; http://shop.test/a, http://shop.test/images/* or tag:NAME would be.", nameof(text));
        return new PurgeTarget(isPrefix ? PurgeKind.Prefix : PurgeKind.Url, CacheKey.Of(url).Url);
    }

    /// <param name="response">The response's headers. Null if they are not known yet, so that it may have any tag.</param>
    public bool Matches(CacheKey key, IHeaderDictionary? response) =>
        Covers(PurgeName.Of(key.Url)) && (Tag is null || response is null || TagsOf(response).Contains(Tag));

    /// <summary>Whether the purge concerns a <see cref="PurgeName"/>, whatever tags it has.</summary>
    public bool Covers(string name) => name.StartsWith(Prefix, StringComparison.Ordinal)
        && (Kind is not PurgeKind.Url || name.Length == Prefix.Length || name[Prefix.Length] == '#');

    /// <summary>A purge asks this of many responses in memory, so it unpacks only their tags.</summary>
    public static bool HasAny(StoredResponse response, HashSet<string>.AlternateLookup<ReadOnlySpan<char>> tags)
    {
        foreach (var (name, separator) in TagHeaders)
        {
            foreach (var value in response.Header(name))
            {
                var line = HeaderText.Decode(value ?? "");
                foreach (var tag in line.AsSpan().Split(separator))
                {
                    if (tags.Contains(line.AsSpan(tag).Trim()))
                        return true;
                }
            }
        }

        return false;
    }
}
