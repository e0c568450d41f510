using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>An answer that an edge gives by itself, without its cache.</summary>
internal sealed record OwnAnswer(int Status, string Text, (string Name, string Value)? Header = null)
{
    public Task WriteAsync(HttpContext context)
    {
        var response = context.Response;
        (response.StatusCode, response.ContentType, response.Headers.CacheControl) = (Status, "text/plain; charset=utf-8", "no-store");
        if (Header is var (name, value))
            response.Headers[name] = value;
        return response.WriteAsync(Text + "\n");
    }
}
