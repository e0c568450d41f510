using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Actors;

/// <summary>Gives the asks of a web application their <see cref="CallerContext"/>.</summary>
public static class CallerContextHosting
{
    /// <summary>Sets the context of each web request. Call it after <c>UseAuthentication</c>, if the application calls that.</summary>
    /// <example><code>app.UseCallerContext(http => CallerContext.Of("user", http.User.FindFirst("sub")?.Value));</code></example>
    public static IApplicationBuilder UseCallerContext(this IApplicationBuilder app, Func<HttpContext, CallerContext> contextOf)
    {
        ArgumentNullException.ThrowIfNull(contextOf);
        return app.Use(async (HttpContext http, RequestDelegate next) =>
        {
            contextOf(http).MakeCurrent();
            await next(http).ConfigureAwait(false);
        });
    }
}
