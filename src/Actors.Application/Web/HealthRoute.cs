using System.Diagnostics;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>Serves the host's health checks at one path, in front of the application's middleware.</summary>
internal sealed class HealthRoute(PathString path) : IStartupFilter
{
    private const string Category = "Microsoft.Extensions.Diagnostics.HealthChecks.DefaultHealthCheckService";

    /// <summary>ASP.NET Core logs an error for each failed check. That is no news in the time of a usual start.</summary>
    private static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(30);

    public static void AddTo(IServiceCollection services, string path)
    {
        if (!path.StartsWith('/'))
            throw new ConfigurationException($"HealthPath = '{path}' is not a path: write such as /healthz");
        services.AddSingleton<IStartupFilter>(_ => new HealthRoute(path)).AddHealthChecks();
        var started = Stopwatch.StartNew();
        services.AddLogging(logging => logging.AddFilter(Category, level => level >= LogLevel.Warning && started.Elapsed > UsualStart));
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        var isMapped = new Lazy<bool>(() => IsMapped(app.ApplicationServices));
        app.MapWhen(
            context => context.Request.Path == path && !isMapped.Value, health => health.UseHealthChecks(null));
        next(app);
    };

    private bool IsMapped(IServiceProvider services) =>
        (services.GetService<EndpointDataSource>()?.Endpoints ?? []).OfType<RouteEndpoint>()
            .Any(endpoint => path.Equals(new PathString("/" + endpoint.RoutePattern.RawText?.Trim('/'))));
}
