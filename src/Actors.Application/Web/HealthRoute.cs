using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>Serves the host's health checks at one path, in front of the application's middleware.</summary>
internal sealed class HealthRoute(PathString path) : IStartupFilter
{
    /// <summary>ASP.NET Core logs an error for each failed check. So no checks run while a start is as long as a usual one.</summary>
    private static readonly TimeSpan UsualStart = TimeSpan.FromSeconds(30);

    private readonly long _startedAt = Stopwatch.GetTimestamp();

    public static void AddTo(IServiceCollection services, string path)
    {
        if (!path.StartsWith('/'))
            throw new ConfigurationException($"HealthPath = '{path}' is not a path: write such as /healthz");
        services.AddSingleton<IStartupFilter>(_ => new HealthRoute(path)).AddHealthChecks();
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        var isMapped = new Lazy<bool>(() => IsMapped(app.ApplicationServices));
        app.MapWhen(
            context => context.Request.Path == path && !isMapped.Value, health => health.Use(WaitForJoinAsync).UseHealthChecks(null));
        next(app);
    };

    private bool IsMapped(IServiceProvider services) =>
        (services.GetService<EndpointDataSource>()?.Endpoints ?? []).OfType<RouteEndpoint>()
            .Any(endpoint => path.Equals(new PathString("/" + endpoint.RoutePattern.RawText?.Trim('/'))));

    private Task WaitForJoinAsync(HttpContext context, RequestDelegate checks)
    {
        var system = (ExtendedActorSystem)context.RequestServices.GetRequiredService<ActorSystem>();
        var isJoining = system.Provider is IClusterActorRefProvider
            && Cluster.Get(system).SelfMember.Status is MemberStatus.Removed or MemberStatus.Joining;
        if (!isJoining || Stopwatch.GetElapsedTime(_startedAt) > UsualStart)
            return checks(context);
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync("Unhealthy");
    }
}
