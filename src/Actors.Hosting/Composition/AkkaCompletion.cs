using System.Reflection;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Completes the builder of Akka.Hosting after all calls of the application, and before the actor system is created.</summary>
/// <remarks>The builder has no hook for that. So this is a service, and all that read the builder depend on it.</remarks>
internal sealed class AkkaCompletion : IHostedService
{
    private static readonly FieldInfo? Starters =
        typeof(AkkaConfigurationBuilder).GetField("_actorStarters", BindingFlags.NonPublic | BindingFlags.Instance);

    /// <summary>The services run it once.</summary>
    public AkkaCompletion(IServiceProvider services, Plan plan)
    {
        _ = services.GetRequiredService<SetupCloser>();     // it releases the data folder if the plan fails
        var akka = services.GetService<AkkaConfigurationBuilder>()
            ?? throw new ConfigurationException("the services have no actor system: call AddAkka, or AddActors for a new application");
        plan.Complete(akka.AddSetup(new Completed()), services);
        StartFirst(akka, () => akka.WithActors((system, _) => RequireCompleted(system)));
    }

    /// <summary>Adds the service, before or after <c>AddAkka</c>. The caller adds a <see cref="Plan"/>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(AkkaCompletion)))
            return;
        services.AddReplication().AddSingleton<AkkaCompletion>();
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, AkkaCompletion>(all => all.GetRequiredService<AkkaCompletion>()));
        services.AddOptions<HealthCheckServiceOptions>().Configure<AkkaCompletion>((_, _) => { });
        var system = services.LastOrDefault(service => service.ServiceType == typeof(ActorSystem));
        if (system?.ImplementationFactory is not { } create)
            return;
        services[services.IndexOf(system)] = ServiceDescriptor.Singleton(typeof(ActorSystem), all =>
        {
            _ = all.GetRequiredService<AkkaCompletion>();
            return create(all);
        });
    }

    /// <summary>The actors that <paramref name="add"/> adds start before all others, because those may wait for the node.</summary>
    public static void StartFirst(AkkaConfigurationBuilder akka, Action add)
    {
        var starters = Starters?.GetValue(akka) as List<ActorStarter> ?? [];
        List<ActorStarter> earlier = [.. starters];
        starters.Clear();
        add();
        starters.AddRange(earlier);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static void RequireCompleted(ActorSystem system)
    {
        if (!system.Settings.Setup.Get<Completed>().HasValue)
            throw new ConfigurationException("the actor system was created before the host's start: call AddReplication after AddAkka");
    }

    /// <summary>What the builder gets.</summary>
    internal sealed record Plan(Action<AkkaConfigurationBuilder, IServiceProvider> Complete);

    private sealed class Completed : Setup;
}
