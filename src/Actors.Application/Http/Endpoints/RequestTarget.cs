using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Hosting.Http;

/// <summary>Gets the exact bytes of a key that a client percent-encoded in its request target.</summary>
/// <remarks>
/// The server's own decoding does not work for keys. It leaves <c>%2F</c> unchanged, so <c>a%2Fb</c> and <c>a%252Fb</c> would be the same key. It also resolves
/// <c>..</c> and turns bytes into text. So the key is taken from the raw target before routing,
/// and the route gets a fixed word in place of an odd key.
/// </remarks>
internal static class RequestTarget
{
    /// <summary>Runs before routing: moves the key from the path into a feature of the request.</summary>
    /// <param name="context">Any request of the host.</param>
    /// <param name="prefixes">Where the API is mapped. The path may have more in front of a prefix, such as a path base.</param>
    public static void TakeKey(HttpContext context, IReadOnlyList<string> prefixes)
    {
        var raw = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        var path = RawPath(string.IsNullOrEmpty(raw) ? context.Request.Path.ToString() : raw);
        if (!path.Contains('%') && !path.Contains("/keys/", StringComparison.OrdinalIgnoreCase))
            return;
        var parts = path.Split('/');
        for (var i = 1; i + 4 < parts.Length && !IsDots(parts[i]); i++)
        {
            if (!Is(parts[i], "v1") || !(Is(parts[i + 1], "groups") || Is(parts[i + 1], "keyspaces")) || !Is(parts[i + 3], "keys"))
                continue;
            var head = PathString.FromUriComponent(string.Join('/', parts, 0, i));
            var mounts = prefixes.Where(prefix => (head.Value ?? "").EndsWith(prefix, StringComparison.OrdinalIgnoreCase));
            if (IsDots(parts[i + 2]) || mounts.Max() is not { } mount)
                continue;
            var key = string.Join('/', parts.AsSpan(i + 4));
            context.Features.Set(new KeyFeature(key));
            if (key.Length > 0 && !IsDots(key) && !key.AsSpan().ContainsAny('/', '%'))
                return;     // routing finds this path as it is
            if (mount.Length == 0 && head != context.Request.PathBase)
                return;     // this may be a route of the application itself
            var routed = PathString.FromUriComponent(string.Join('/', parts, 0, i + 4) + "/key");
            context.Request.Path = routed.StartsWithSegments(context.Request.PathBase, out var rest) ? rest : routed;
            return;
        }
    }

    /// <summary>The key that <see cref="TakeKey"/> found, decoded.</summary>
    /// <exception cref="ProblemException">
    /// The key is malformed, or the path became that of a key only after the server resolved <c>.</c> or <c>..</c>.
    /// </exception>
    public static byte[] Key(HttpContext context) => context.Features.Get<KeyFeature>() is { } key
        ? Decode(key.Encoded, plusIsSpace: false, "key")
        : throw new ProblemException(Problem.BadParameter("key", "must follow /v1/groups/GROUP/keys/ or /v1/keyspaces/NAME/keys/, without '.' or '..' before it"));

    /// <summary>True when the request asks for a change of a key.</summary>
    public static bool IsKeyWrite(HttpContext context) => context.Features.Get<KeyFeature>() is not null
        ? !HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method)
        : context.GetEndpoint()?.Metadata.GetMetadata<ApiRoute>()?.Body?.Shape is { } body
            && (body == typeof(PutList) || body == typeof(TransactionDocument));

    /// <summary>Percent-decodes <paramref name="text"/>. Errors call it <paramref name="name"/>.</summary>
    public static byte[] Decode(ReadOnlySpan<char> text, bool plusIsSpace, string name)
    {
        var bytes = new byte[text.Length];    // a request line is always ASCII: the server refuses others
        var count = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '%')
            {
                bytes[count++] = text[i] == '+' && plusIsSpace ? (byte)' ' : (byte)text[i];
                continue;
            }

            if (i + 2 >= text.Length || !byte.TryParse(text.Slice(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out bytes[count++]))
                throw new ProblemException(Problem.BadParameter(name, "has a '%' without two hexadecimal digits after it"));
            i += 2;
        }

        return bytes.AsSpan(0, count).ToArray();
    }

    /// <summary>Percent-encodes every byte that is not a letter or digit.</summary>
    public static string Encode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length + 16);
        foreach (var b in bytes)
        {
            if (char.IsAsciiLetterOrDigit((char)b))
                text.Append((char)b);
            else
                text.Append('%').Append(b.ToString("X2", CultureInfo.InvariantCulture));
        }

        return text.ToString();
    }

    private static bool IsDots(string segment) => Is(segment, ".") || Is(segment, "..");

    /// <summary>Compares as routing does: in any letter case, percent-encoded or not.</summary>
    private static bool Is(string segment, string name) => segment == name || Uri.UnescapeDataString(segment).Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>The target without its query, scheme and host.</summary>
    private static string RawPath(string target)
    {
        var query = target.IndexOf('?');
        var path = query < 0 ? target : target[..query];
        if (path.StartsWith('/'))
            return path;
        var scheme = path.IndexOf("://", StringComparison.Ordinal);
        var slash = scheme < 0 ? -1 : path.IndexOf('/', scheme + 3);
        return slash < 0 ? "/" : path[slash..];
    }

    private sealed record KeyFeature(string Encoded);
}
