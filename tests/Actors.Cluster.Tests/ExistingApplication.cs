using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Cluster.Tests;

internal static class ExistingApplication
{
    /// <summary>Calls <c>AddReplication</c> with its three switches off.</summary>
    /// <param name="settings">Null when the application's HOCON has the block <c>actors</c>.</param>
    public static IServiceCollection AddNode(
        this IServiceCollection services, Action<ActorsBuilder>? declare = null, IConfiguration? settings = null) =>
        services.AddReplication(settings ?? new ConfigurationBuilder().Build(), actors =>
        {
            actors.FastFailover = actors.RequireNames = actors.RestrictRemoting = false;
            declare?.Invoke(actors);
        });
}
