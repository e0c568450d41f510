using System.Buffers;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache.Values;

/// <summary>Path and query in one spelling, for the key and for the origin: what is stored is what the origin was asked for.</summary>
internal static class UrlText
{
    private const string Plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    private static readonly SearchValues<char> Unreserved = SearchValues.Create(Plain);
    private static readonly SearchValues<char> InPath = SearchValues.Create(Plain + "!$&'()*+,;=:@/");
    private static readonly SearchValues<char> InQuery = SearchValues.Create(Plain + "!$&'()*+,;=:@/?%\"<>[\\]^`{|}");

    public static string Of(HttpRequest request) => Path(request) + Query(request);

    public static string Query(HttpRequest request) => Clean(request.QueryString.Value ?? "", InQuery);

    public static string Of(Uri url) => Clean(url.AbsolutePath, InPath) + Clean(url.Query, InQuery);

    /// <summary>As the client wrote it, unless the server or the application has changed it. The decoded form would not tell <c>%252F</c> from <c>%2F</c>.</summary>
    public static string Path(HttpRequest request)
    {
        var path = request.PathBase + request.Path;
        var raw = request.HttpContext.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        var end = raw.IndexOf('?', StringComparison.Ordinal);
        if (end >= 0)
            raw = raw[..end];
        return Clean(raw == path.Value || Decode(raw) == path.Value ? raw : path.ToUriComponent(), InPath);
    }

    /// <summary>As the server does: all but the slash.</summary>
    private static string Decode(string raw) =>
        Uri.UnescapeDataString(raw.Replace("%2F", "%252F", StringComparison.Ordinal).Replace("%2f", "%252f", StringComparison.Ordinal));

    /// <summary>Escapes what must be escaped. In a path, nothing else stays escaped (RFC 3986, section 6.2.2).</summary>
    private static string Clean(string text, SearchValues<char> allowed)
    {
        if (!text.AsSpan().ContainsAnyExcept(allowed))
            return text;
        var clean = new StringBuilder(text.Length + 8);
        var bytes = Encoding.UTF8.GetBytes(text);
        for (var i = 0; i < bytes.Length; i++)
        {
            var (code, plain) = (bytes[i], allowed);
            if (code == '%' && !allowed.Contains('%') && i + 2 < bytes.Length
                && byte.TryParse(bytes.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, null, out var escaped))
                (code, plain, i) = (escaped, Unreserved, i + 2);
            if (plain.Contains((char)code))
                clean.Append((char)code);
            else
                clean.Append(CultureInfo.InvariantCulture, $"%{code:X2}");
        }

        return clean.ToString();
    }
}
