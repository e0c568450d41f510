using System.Globalization;
using System.Text;
using System.Text.Json;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>Prints each key or value in one line, with tabs between the fields. Characters that would break this format are escaped. <see cref="Terminal.Visible"/> also escapes characters that would control a terminal.</summary>
internal static class EscapedText
{
    private const string Base64 = "base64:";

    /// <summary>The bytes of a JSON member as one line of text. Tab, line feed, carriage return and backslash become <c>\t \n \r \\</c>. Bytes that are not UTF-8 become base64 after <c>base64:</c>.</summary>
    public static string Of(JsonElement json, string name) => json.TryGetProperty(name, out var text)
        ? Escape(text.GetString()!)
        : Base64 + Convert.ToBase64String(json.ReadBytes(name));

    /// <summary>Escapes a text to one line.</summary>
    public static string Escape(string text)
    {
        // A text that itself begins with "base64:" gets an escape at its beginning.
        if (text.StartsWith(Base64, StringComparison.Ordinal))
            return $@"\u{(int)Base64[0]:x4}{Escape(text[1..])}";
        if (text.AsSpan().IndexOfAny("\\\t\n\r\uFFFD") < 0)
            return text;
        var escaped = new StringBuilder(text.Length + 8);
        foreach (var c in text)
        {
            _ = c switch
            {
                '\\' => escaped.Append(@"\\"),
                '\t' => escaped.Append(@"\t"),
                '\n' => escaped.Append(@"\n"),
                '\r' => escaped.Append(@"\r"),
                KeyLines.Unreadable => escaped.Append(@"\ufffd"),       // 'load' would take it for a wrong encoding
                _ => escaped.Append(c),
            };
        }

        return escaped.ToString();
    }

    /// <summary>Reads the bytes that were printed as <paramref name="text"/>.</summary>
    /// <exception cref="FormatException">The text cannot be such output.</exception>
    public static byte[] Parse(string text)
    {
        if (text.StartsWith(Base64, StringComparison.Ordinal))
            return Convert.FromBase64String(text[Base64.Length..]);
        var parsed = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\')
            {
                parsed.Append(text[i]);
                continue;
            }

            i++;
            parsed.Append((i < text.Length ? text[i] : ' ') switch
            {
                '\\' => '\\',
                't' => '\t',
                'n' => '\n',
                'r' => '\r',
                'u' when i + 4 < text.Length && ushort.TryParse(text.AsSpan(i + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code) && !char.IsSurrogate((char)code) => (char)code,
                _ => throw new FormatException("a backslash does not begin an escape"),
            });
            i += text[i] == 'u' ? 4 : 0;
        }

        return Encoding.UTF8.GetBytes(parsed.ToString());
    }
}
