using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Hosting.Http;

/// <summary>Takes keys out of the span of a request to the API. The instrumentation of an application records each URL.</summary>
internal static class RequestSpan
{
    private const string PathTag = "url.path";
    private const string QueryTag = "url.query";

    /// <summary>Runs before routing, so that it also covers a request that the host refuses.</summary>
    /// <param name="context">Any request of the host.</param>
    /// <param name="prefixes">Where the API is mapped.</param>
    public static void Redact(HttpContext context, IReadOnlyList<string> prefixes)
    {
        if (context.Features.Get<IHttpActivityFeature>()?.Activity is not { IsAllDataRequested: true } span)
            return;
        var path = (context.Request.PathBase + context.Request.Path).Value ?? "";
        var route = prefixes.Select(prefix => RouteIn(path, prefix)).FirstOrDefault(found => found is not null);
        if (route?.Split('/', 4) is not [var kind, ..] parts || !(Is(kind, "groups") || Is(kind, "keyspaces")))
            return;
        span.SetTag(QueryTag, null);
        if (parts is [_, _, var list, var key] && Is(list, "keys") && span.GetTagItem(PathTag) is not null)
            span.SetTag(PathTag, path[..^key.Length] + "{key}");
    }

    /// <summary>What follows the prefix and <c>/v1/</c>. Null for another path.</summary>
    private static string? RouteIn(string path, string prefix)
    {
        var start = prefix + "/v1/";
        var at = path.IndexOf(start, StringComparison.OrdinalIgnoreCase);
        return at < 0 ? null : path[(at + start.Length)..];
    }

    private static bool Is(string segment, string name) => segment.Equals(name, StringComparison.OrdinalIgnoreCase);
}
