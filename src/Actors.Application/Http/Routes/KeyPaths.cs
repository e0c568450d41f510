using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Actors.Hosting.Http;

/// <summary>Puts <see cref="RequestTarget.TakeKey"/> in front of all middleware of the host, so that it runs before routing.</summary>
internal sealed class KeyPaths(RequestSpan span) : IStartupFilter
{
    private readonly List<string> _prefixes = [];

    /// <summary>Adds a prefix at which the API is mapped.</summary>
    public void Add(string prefix) => _prefixes.Add(prefix);

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(rest => context =>
        {
            RequestTarget.TakeKey(context, _prefixes);
            span.RedactBelow(context, _prefixes);
            return rest(context);
        });
        next(app);
    };
}
