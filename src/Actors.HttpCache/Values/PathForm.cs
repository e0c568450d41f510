using System.Globalization;
using System.Text;

namespace Actors.HttpCache.Values;

/// <summary>The spelling in which patterns and rules match a path: <c>/%40ann</c> is <c>/@ann</c>.</summary>
/// <remarks>The escapes of a slash and of a star stay, because both characters have a meaning in a pattern.</remarks>
internal static class PathForm
{
    /// <summary>A key keeps these as the client wrote them, escaped or not.</summary>
    public const string Ambiguous = "!$&'()+,;=:@";

    /// <param name="path">As in a key. See <see cref="UrlText"/>.</param>
    public static ReadOnlySpan<char> Of(ReadOnlySpan<char> path) => path.Contains('%') ? Decode(path, Ambiguous) ?? path : path;

    public static string OfPattern(string pattern) => Of(Escape(pattern)).ToString();

    /// <summary>Writes letters beyond ASCII as a browser sends them.</summary>
    public static string Escape(string text) => Ascii.IsValid(text)
        ? text
        : string.Concat(text.EnumerateRunes().Select(letter => letter.IsAscii ? $"{letter}" : Uri.EscapeDataString($"{letter}")));

    /// <summary>The position in a path that belongs to a position in its normal form.</summary>
    public static int PositionIn(ReadOnlySpan<char> path, int normal)
    {
        var position = 0;
        for (var i = 0; i < normal; i++)
            position += EscapeAt(path[position..], Ambiguous) is null ? 1 : 3;
        return position;
    }

    /// <summary>Replaces the escapes of some characters. Null if there are none.</summary>
    public static string? Decode(ReadOnlySpan<char> path, string characters)
    {
        StringBuilder? plain = null;
        var copied = 0;
        for (var i = path.IndexOf('%'); i >= 0 && i < path.Length; i++)
        {
            if (EscapeAt(path[i..], characters) is not { } character)
                continue;
            (plain ??= new StringBuilder(path.Length)).Append(path[copied..i]).Append(character);
            copied = i + 3;
        }

        return plain?.Append(path[copied..]).ToString();
    }

    private static char? EscapeAt(ReadOnlySpan<char> text, string characters) =>
        text is ['%', _, _, ..] && byte.TryParse(text[1..3], NumberStyles.AllowHexSpecifier, null, out var code)
        && characters.Contains((char)code, StringComparison.Ordinal) ? (char)code : null;
}
