using Actors.Hosting;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The URL of an origin: a server or a bucket, each with or without a folder. It has no slash at its end.</summary>
internal static class OriginAddress
{
    private const string BucketScheme = "s3://";

    public static Uri? Parse(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https" or "s3", Host: not "", Query: "" } ? url : null;

    public static bool IsBucket(string origin) => origin.StartsWith(BucketScheme, StringComparison.Ordinal);

    public static string BucketOf(string origin) => origin[BucketScheme.Length..].Split('/')[0];

    /// <returns>Such as <c>/site</c>, or an empty text.</returns>
    public static string FolderOf(string origin) => origin.Split('/', 4) is [_, _, _, var folder] ? "/" + folder : "";

    /// <param name="network">Null for a single edge.</param>
    public static string Read(SettingsBlock block, string key, string text, NetworkSettings? network)
    {
        if (Parse(text) is not { } url || ((network is not null || url.Scheme == "s3") && url is not { UserInfo: "", Fragment: "" }))
            throw block.Fault(
                key, $"= {text} is not the URL of a server: write such as \"http://127.0.0.1:9000\" or \"s3://bucket/folder\"");
        var host = url.IdnHost.TrimEnd('.');
        if (network is not null && url.Scheme != "s3" && (host.EndsWith($".{network.Domain}", StringComparison.Ordinal)
            || network.Listeners.Contains(new NodeAddress(host == "localhost" ? "127.0.0.1" : host, url.Port))))
            throw block.Fault(key, $"= {text} is an edge or node of this network: name the server that has the content");
        return url.GetLeftPart(UriPartial.Authority) + url.AbsolutePath.TrimEnd('/');
    }

    /// <summary>Some server may read a segment of this path as <c>..</c>. Servers decode twice, or end a segment at a semicolon.</summary>
    public static bool MayLeaveFolder(ReadOnlySpan<char> path) => Uri.UnescapeDataString(Uri.UnescapeDataString(path)).Split('/', '\\')
        .Any(segment => segment.Split(';', '?', '#', '\0')[0].TrimEnd() == "..");
}
