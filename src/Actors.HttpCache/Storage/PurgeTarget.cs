using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Storage;

internal enum PurgeKind : byte
{
    Url,

    /// <summary>All URLs with the same beginning.</summary>
    Prefix,

    /// <summary>All responses with the same tag.</summary>
    Tag,
}

/// <summary>What a purge removes.</summary>
internal readonly record struct PurgeTarget(PurgeKind Kind, string Text)
{
    private const string TagPrefix = "tag:";

    /// <summary>Stands between the beginning of URLs and a tag. Neither can contain it.</summary>
    private const char Within = '\n';

    private static readonly (string Name, char Separator)[] TagHeaders = [("Cache-Tag", ','), ("Surrogate-Key", ' ')];

    /// <summary>The responses with a tag, of the URLs that begin with <paramref name="prefix"/>.</summary>
    public static PurgeTarget OfTag(string prefix, string tag) => new(PurgeKind.Tag, prefix.Length == 0 ? tag : prefix + Within + tag);

    /// <summary>All URLs that the purge names begin with this.</summary>
    public ReadOnlySpan<char> Prefix => Kind is PurgeKind.Tag ? Text.AsSpan(0, Math.Max(0, TagStart - 1)) : Text;

    public static IEnumerable<string> TagsOf(IHeaderDictionary response) =>
        TagHeaders.SelectMany(header => response[header.Name].SelectMany(line => line!.Split(header.Separator, StringSplitOptions.TrimEntries)));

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

    /// <summary>The parts of a large object, and what is known about it.</summary>
    public PurgeTarget OfParts() => new(PurgeKind.Prefix, new CacheKey(Text).OfParts().Url);

    /// <param name="response">The response's headers. Null if they are not known yet, so that it may have any tag.</param>
    public bool Matches(CacheKey key, IHeaderDictionary? response) => Kind switch
    {
        PurgeKind.Url => key.Url == Text,
        PurgeKind.Prefix => key.Url.StartsWith(Text, StringComparison.Ordinal),
        _ => key.Url.AsSpan().StartsWith(Prefix) && (response is null || HasTag(response)),
    };

    private int TagStart => Text.IndexOf(Within, StringComparison.Ordinal) + 1;

    /// <summary>A purge asks this of each response in memory, so it makes no strings.</summary>
    private bool HasTag(IHeaderDictionary response)
    {
        foreach (var (name, separator) in TagHeaders)
        {
            foreach (var line in response[name])
            {
                foreach (var tag in line.AsSpan().Split(separator))
                {
                    if (line.AsSpan(tag).Trim().SequenceEqual(Text.AsSpan(TagStart)))
                        return true;
                }
            }
        }

        return false;
    }
}
