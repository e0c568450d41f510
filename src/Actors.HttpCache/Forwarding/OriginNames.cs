using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace Actors.HttpCache.Forwarding;

/// <summary>Replaces the names of an origin in its redirects and cookies by the name that the viewer has asked for.</summary>
/// <param name="servers">The URLs of the servers that have the content. The first one has answered.</param>
/// <param name="originHost">See <see cref="OriginHosts"/>.</param>
internal sealed partial class OriginNames(IEnumerable<string> servers, string originHost)
{
    private readonly Uri[] _servers = [.. servers.Select(server => new Uri(server))];
    private readonly Uri? _alias = originHost is OriginHosts.Origin or OriginHosts.Viewer ? null : new Uri("http://" + originHost);

    private string Folder => _servers[0].AbsolutePath.TrimEnd('/');

    public void Replace(HttpResponseMessage response, Viewer viewer)
    {
        Replace(response.Headers, "Location", viewer, InUrl);
        Replace(response.Content.Headers, "Content-Location", viewer, InUrl);
        Replace(response.Headers, "Set-Cookie", viewer, InCookie);
    }

    /// <summary>The text after the server stays as it is, except for a path that the origin's URL has.</summary>
    public string InUrl(string url, Viewer viewer)
    {
        if (url is ['/', not '/', ..])
            return BelowFolder(url) ?? url;
        var start = Server().Match(url).Value;
        if (!Uri.TryCreate(start.StartsWith('/') ? $"{viewer.Scheme}:{start}" : start, UriKind.Absolute, out var named))
            return url;
        var rest = url[start.Length..];
        if (named.Host == viewer.Name && (named.IsDefaultPort || named.Authority == viewer.Host))
            return originHost is OriginHosts.Viewer ? start + (BelowFolder(rest) ?? rest) : url;
        if (Array.Find(_servers, server => IsNameOf(server, named, viewer)) is not { } origin)
            return url;
        if (origin.AbsolutePath.TrimEnd('/') is { Length: > 0 } folder)
        {
            if (!(rest.Split('?', '#')[0] + "/").StartsWith(folder + "/", StringComparison.Ordinal))
                return url;     // the cache cannot serve it
            rest = rest[folder.Length..];
        }

        // A redirect to HTTPS would go in a circle with the viewer's scheme.
        return (named.Scheme, origin.Scheme, viewer.Scheme) is ("https", "http", "http")
            ? $"https://{viewer.Name}{rest}"
            : viewer.Site + rest;
    }

    public string InCookie(string cookie, Viewer viewer) => Scope().Replace(cookie, attribute =>
    {
        if (attribute.Groups["path"].Success)
            return BelowFolder(attribute.Groups["path"].Value.Trim()) is { } path ? $"; Path={path}" : attribute.Value;
        var domain = attribute.Groups["domain"].Value.Trim().TrimStart('.');
        return !Covers(domain, viewer.Name) && _servers.Append(_alias).Any(server => Covers(domain, server?.IdnHost))
            ? $"; Domain={viewer.Name}"
            : attribute.Value;
    });

    /// <summary>A path as the viewer sees it. Null if it stays as it is: with two slashes, it would name a server.</summary>
    private string? BelowFolder(string path) => Folder.Length == 0 || !path.StartsWith(Folder, StringComparison.Ordinal) ? null
        : path[Folder.Length..] switch
        {
            "" or "/" => "/",
            ['/', not ('/' or '\\'), ..] rest => rest,
            ['?' or '#', ..] rest => "/" + rest,
            _ => null,
        };

    private static bool Covers(string domain, string? host) =>
        host is not null && $".{host}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);

    private static bool HaveOnePort(Uri a, Uri b) => a.Port == b.Port || (a.IsDefaultPort && b.IsDefaultPort);

    private static void Replace(HttpHeaders headers, string name, Viewer viewer, Func<string, Viewer, string> replace)
    {
        if (viewer.Host.Length == 0 || !headers.NonValidated.TryGetValues(name, out var lines))
            return;
        string[] replaced = [.. lines.Select(line => replace(line, viewer))];
        headers.Remove(name);
        headers.TryAddWithoutValidation(name, replaced);
    }

    /// <summary>Many servers join the name that they were asked for with the port at which they listen.</summary>
    private bool IsNameOf(Uri server, Uri named, Viewer viewer) => named.Host == _alias?.Host
        ? HaveOnePort(named, _alias) || HaveOnePort(named, server)
        : (named.Host == server.Host || named.Host == server.IdnHost || named.Host == viewer.Name) && HaveOnePort(named, server);

    [GeneratedRegex(@"^(https?:)?//[^/?#\\@]+(?=[/?#]|\z)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Server();

    [GeneratedRegex(@";\s*(domain\s*=(?<domain>[^;]*)|path\s*=(?<path>[^;]*))", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Scope();
}
