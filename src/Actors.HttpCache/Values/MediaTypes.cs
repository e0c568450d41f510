using Microsoft.AspNetCore.ResponseCompression;

namespace Actors.HttpCache.Values;

/// <summary>What a <c>Content-Type</c> says about a body. Parameters and letter case do not count.</summary>
internal static class MediaTypes
{
    /// <summary>WOFF is compressed already.</summary>
    private static readonly HashSet<string> Assets = new(StringComparer.OrdinalIgnoreCase)
    {
        "text/javascript", "application/javascript", "application/x-javascript", "application/wasm", "text/css",
        "font/ttf", "font/otf", "font/collection", "application/x-font-ttf", "application/vnd.ms-fontobject",
    };

    private static readonly HashSet<string> Texts = new(
        [.. Assets, .. ResponseCompressionDefaults.MimeTypes], StringComparer.OrdinalIgnoreCase);

    /// <summary>Server-sent events.</summary>
    public static bool IsEvents(string? type) => Name(type).Equals("text/event-stream", StringComparison.OrdinalIgnoreCase);

    /// <summary>HTML or JSON.</summary>
    public static bool IsPage(string? type) => Name(type).Equals("text/html", StringComparison.OrdinalIgnoreCase)
        || Name(type).Equals("application/xhtml+xml", StringComparison.OrdinalIgnoreCase)
        || Name(type).EndsWith("/json", StringComparison.OrdinalIgnoreCase)
        || Name(type).EndsWith("+json", StringComparison.OrdinalIgnoreCase);

    /// <summary>Not gRPC-Web, which works with any version of HTTP.</summary>
    public static bool IsGrpc(string? type) => Name(type).Equals("application/grpc", StringComparison.OrdinalIgnoreCase)
        || Name(type).StartsWith("application/grpc+", StringComparison.OrdinalIgnoreCase);

    /// <summary>A script, a style or a font that compression makes shorter.</summary>
    public static bool IsAsset(string? type) => Assets.Contains(Name(type).ToString());

    /// <summary>Not events: each of their many open streams would hold an encoder for a few bytes.</summary>
    public static bool IsCompressible(string? type) => Name(type).StartsWith("text/", StringComparison.OrdinalIgnoreCase)
        ? !IsEvents(type)
        : Texts.Contains(Name(type).ToString()) || HasTextSuffix(Name(type));

    private static bool HasTextSuffix(ReadOnlySpan<char> name) =>
        name.EndsWith("+json", StringComparison.OrdinalIgnoreCase) || name.EndsWith("+xml", StringComparison.OrdinalIgnoreCase);

    private static ReadOnlySpan<char> Name(ReadOnlySpan<char> type) => (type.IndexOf(';') is >= 0 and var end ? type[..end] : type).Trim();
}
