using System.Diagnostics;
using Actors.Hosting;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>Serves the host's health checks at one path, and two probes below it, in front of the application's middleware.</summary>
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
        Serve(app, path, new HealthCheckOptions());
        foreach (var probe in (string[])["ready", "live"])
        {
            var options = new HealthCheckOptions { Predicate = check => check.Tags.Contains(probe), ResponseWriter = WriteProbeAsync };
            Serve(app, path.Add(new PathString($"/{probe}")), options);
        }

        next(app);
    };

    // The node's checks count as on the dashboard's port. This port may be public, so the answer has no reasons.
    private static Task WriteProbeAsync(HttpContext context, HealthReport report)
    {
        if (!report.Entries.Values.Where(entry => entry.Tags.Contains("replication")).All(NewGroups.Serves))
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync(report.Status.ToString(), context.RequestAborted);
    }

    private void Serve(IApplicationBuilder app, PathString route, HealthCheckOptions options)
    {
        var isMapped = new Lazy<bool>(() => IsMapped(app.ApplicationServices, route));
        PathString[] paths = [route, route.Add(new PathString("/"))];
        app.MapWhen(context => paths.Contains(context.Request.Path) && !isMapped.Value, health => health.UseHealthChecks(null, options));
    }

    // A route such as /healthz/{probe} counts, and one that takes all paths does not.
    private bool IsMapped(IServiceProvider services, PathString route) =>
        (services.GetService<EndpointDataSource>()?.Endpoints ?? []).OfType<RouteEndpoint>()
            .Where(endpoint => endpoint.RoutePattern.Parameters.Count == 0 || IsReadBelowPath(endpoint))
            .Any(endpoint => new TemplateMatcher(new RouteTemplate(endpoint.RoutePattern), []).TryMatch(route, []));

    private bool IsReadBelowPath(RouteEndpoint endpoint) =>
        new PathString("/" + endpoint.RoutePattern.RawText?.Trim('/')).StartsWithSegments(path)
        && endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods.Contains(HttpMethods.Get) is not false;
}
