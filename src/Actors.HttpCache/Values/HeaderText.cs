using System.Text;
using System.Text.Unicode;

namespace Actors.HttpCache.Values;

/// <summary>The value of a response header has one character for each byte, so that any encoding passes unchanged.</summary>
internal static class HeaderText
{
    /// <summary>The text that the bytes mean, if they are UTF-8. Otherwise the value itself.</summary>
    public static string Decode(string value)
    {
        if (Ascii.IsValid(value) || value.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF'))
            return value;
        var bytes = Encoding.Latin1.GetBytes(value);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : value;
    }
}
