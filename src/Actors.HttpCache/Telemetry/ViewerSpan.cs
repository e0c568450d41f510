using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache.Telemetry;

/// <summary>Takes out of the server's span what tells who has asked for what. A URL may have names, tokens and signatures.</summary>
internal static class ViewerSpan
{
    private static readonly string[] PersonalTags =
        ["url.path", "url.query", "client.address", "network.peer.address", "network.peer.port", "user_agent.original"];

    public static void Redact(HttpContext context)
    {
        if (context.Features.Get<IHttpActivityFeature>()?.Activity is not { } span)
            return;
        foreach (var tag in PersonalTags)
            span.SetTag(tag, null);
    }
}
