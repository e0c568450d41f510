using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache.Telemetry;

/// <summary>Takes a viewer's data out of the server's span.</summary>
internal static class ViewerSpan
{
    /// <summary>A URL may have names, tokens and signatures.</summary>
    public static void RemoveUrl(HttpContext context) => SpanOf(context)?.SetTag("url.path", null).SetTag("url.query", null);

    /// <summary>Only for a server without an application, because the request loses its address when it has ended.</summary>
    public static void RemoveClient(HttpContext context)
    {
        if (SpanOf(context) is not { IsAllDataRequested: true } span)
            return;
        foreach (var tag in (string[])["client.address", "network.peer.address", "network.peer.port", "user_agent.original"])
            span.SetTag(tag, null);

        // ASP.NET Core reads the address again when it ends the span.
        context.Response.OnCompleted(() =>
        {
            context.Connection.RemoteIpAddress = null;
            return Task.CompletedTask;
        });
    }

    private static Activity? SpanOf(HttpContext context) => context.Features.Get<IHttpActivityFeature>()?.Activity;
}
