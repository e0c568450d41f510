using Actors.HttpCache.Values;

namespace Actors.HttpCache.Storage;

/// <summary>The spelling in which purges compare URLs.</summary>
/// <remarks>
/// An origin may answer <c>/a@b</c> and <c>/a%40b</c> differently (RFC 3986, section 2.2), so each has its own key. Most origins do not,
/// so a purge of one removes both.
/// </remarks>
internal static class PurgeName
{
    /// <summary>All other characters have only one spelling in the path of a key.</summary>
    private const string Ambiguous = PathForm.Ambiguous + "*/\\";

    /// <param name="url">A key, or its beginning.</param>
    /// <returns>The same string if nothing changes.</returns>
    public static string Of(string url)
    {
        var end = url.AsSpan().IndexOfAny('?', '#') is >= 0 and var query ? query : url.Length;

        // Uri reads a backslash in a target as a slash.
        return PathForm.Decode(url.AsSpan(0, end), Ambiguous) is { } path ? path.Replace('\\', '/') + url[end..] : url;
    }
}
