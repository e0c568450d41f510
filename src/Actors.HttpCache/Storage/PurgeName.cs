using System.Globalization;
using System.Text;

namespace Actors.HttpCache.Storage;

/// <summary>The spelling in which purges compare URLs.</summary>
/// <remarks>
/// An origin may answer <c>/a@b</c> and <c>/a%40b</c> differently (RFC 3986, section 2.2), so each has its own key. Most origins do not,
/// so a purge of one removes both.
/// </remarks>
internal static class PurgeName
{
    /// <summary>All other characters have only one spelling in the path of a key.</summary>
    private const string Ambiguous = "!$&'()*+,;=:@/\\";

    /// <param name="url">A key, or its beginning.</param>
    /// <returns>The same string if nothing changes.</returns>
    public static string Of(string url)
    {
        StringBuilder? name = null;
        var copied = 0;
        for (var i = url.AsSpan().IndexOfAny("%?#"); i >= 0 && i + 2 < url.Length && url[i] is not ('?' or '#'); i++)
        {
            if (url[i] != '%' || !byte.TryParse(url.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, null, out var code)
                || !Ambiguous.Contains((char)code, StringComparison.Ordinal))
                continue;

            // Uri reads a backslash in a target as a slash.
            (name ??= new StringBuilder(url.Length)).Append(url.AsSpan(copied..i)).Append(code == '\\' ? '/' : (char)code);
            copied = i + 3;
        }

        return name?.Append(url.AsSpan(copied)).ToString() ?? url;
    }
}
