using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Hosting.Http;

/// <summary>Takes the URL out of the span of a request to the API, because it may have keys, names and ids. The route stays.</summary>
internal sealed class RequestSpan(RouteTable table)
{
    private const string Version = "/v1/";

    /// <summary>What follows <see cref="Version"/> in the routes, such as <c>groups</c>.</summary>
    private readonly HashSet<string> _resources = table.Routes
        .Where(route => route.Path.StartsWith(Version, StringComparison.Ordinal))
        .Select(route => FirstSegmentOf(route.Path[Version.Length..])).ToHashSet(StringComparer.OrdinalIgnoreCase);

    public static void Redact(HttpContext context) =>
        context.Features.Get<IHttpActivityFeature>()?.Activity?.SetTag("url.path", null).SetTag("url.query", null);

    /// <summary>Runs before routing, for a request that the host refuses before it reaches an endpoint of the API.</summary>
    /// <param name="context">Any request of the host.</param>
    /// <param name="prefixes">Where the API is mapped.</param>
    public void RedactBelow(HttpContext context, IReadOnlyList<string> prefixes)
    {
        if (context.Features.Get<IHttpActivityFeature>()?.Activity is not { IsAllDataRequested: true })
            return;
        if (prefixes.Any(prefix => IsOfApi(context.Request.Path.Value ?? "", prefix)))
            Redact(context);
    }

    private static string FirstSegmentOf(string path) => path.Split('/', 2)[0];

    private bool IsOfApi(string path, string prefix)
    {
        var start = prefix + Version;
        var at = path.IndexOf(start, StringComparison.OrdinalIgnoreCase);
        if (at < 0)
            return false;

        // A base path may come first. Without a prefix, that looks like a route of the application, such as /api/v1/groups.
        var mayBeOfApplication = at > 0 && prefix.Length == 0;
        return !mayBeOfApplication && _resources.Contains(FirstSegmentOf(path[(at + start.Length)..]));
    }
}
