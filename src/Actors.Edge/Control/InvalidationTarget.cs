using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;

namespace Actors.Edge.Control;

/// <summary>A part of an invalidation: a path with any query, the beginning of paths with <c>*</c>, or <c>tag:NAME</c>.</summary>
internal static class InvalidationTarget
{
    private const string Tag = "tag:";

    public static bool IsValid(string target) => !target.Any(char.IsControl) && (target.StartsWith(Tag, StringComparison.Ordinal)
        ? target[Tag.Length..].Trim().Length > 0 && !target.Contains(',', StringComparison.Ordinal)
        : target.StartsWith('/') && !target[..^1].Contains('*', StringComparison.Ordinal) && Uri.TryCreate("http://host" + target, UriKind.Absolute, out _));

    /// <param name="prefix">The beginning of the distribution's cache keys.</param>
    public static IEnumerable<PurgeTarget> Purges(string prefix, string target)
    {
        if (target.StartsWith(Tag, StringComparison.Ordinal))
            return [PurgeTarget.OfTag(prefix + "/", target[Tag.Length..].Trim())];
        var url = prefix + UrlText.Of(new Uri(prefix + target)).Split('?')[0];
        return url.EndsWith('*') ? [new(PurgeKind.Prefix, url[..^1])] : [new(PurgeKind.Url, url), new(PurgeKind.Prefix, url + "?")];
    }
}
