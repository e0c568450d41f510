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

    /// <summary>The responses with a tag, of the URLs that begin with <paramref name="prefix"/>.</summary>
    public static PurgeTarget OfTag(string prefix, string tag) => new(PurgeKind.Tag, prefix + Within + tag);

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

    /// <summary>Everything that the other one removes is removed by this one too.</summary>
    public bool Covers(PurgeTarget other) =>
        this == other || (Kind == PurgeKind.Prefix && other.Kind != PurgeKind.Tag && other.Text.StartsWith(Text, StringComparison.Ordinal));

    /// <param name="response">The response's headers. Null if they are not known yet, so that it may have any tag.</param>
    public bool Matches(CacheKey key, IHeaderDictionary? response) => Kind switch
    {
        PurgeKind.Url => key.Url == Text,
        PurgeKind.Prefix => key.Url.StartsWith(Text, StringComparison.Ordinal),
        _ => key.Url.AsSpan().StartsWith(Text.AsSpan(0, Math.Max(0, TagStart - 1))) && (response is null || HasTag(response["Cache-Tag"], ',') || HasTag(response["Surrogate-Key"], ' ')),
    };

    private int TagStart => Text.IndexOf(Within, StringComparison.Ordinal) + 1;

    private bool HasTag(IEnumerable<string?> lines, char separator)
    {
        foreach (var line in lines)
        {
            foreach (var tag in line.AsSpan().Split(separator))
            {
                if (line.AsSpan(tag).Trim().SequenceEqual(Text.AsSpan(TagStart)))
                    return true;
            }
        }

        return false;
    }
}
