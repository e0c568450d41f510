using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting;

/// <summary>Completes the builder of Akka.Hosting after all calls of the application, and before the actor system is created.</summary>
/// <remarks>The builder has no hook for that. So this is a service, and all that read the builder depend on it.</remarks>
internal sealed class AkkaCompletion : IHostedService
{
    /// <summary>The services run it once.</summary>
    public AkkaCompletion(IServiceProvider services, Planner planner)
    {
        _ = services.GetRequiredService<SetupCloser>();     // it releases the data folder if the plan fails
        var akka = services.GetService<AkkaConfigurationBuilder>()
            ?? throw new ConfigurationException("the services have no actor system: call AddAkka, or AddActors for a new application");
        try
        {
            var plan = planner(akka, services);
            PlanHosting.StartFirst(akka, () => akka.WithActors((system, _) => RequireCompleted(system, akka)).WithPlan(plan));
        }
        catch (Exception e) when (RefusedStart.IsRefusal(e))
        {
            RefusedStart.Mark(e);
            services.GetRequiredService<RefusedStart>().Log(services.GetRequiredService<ILoggerFactory>(), e);
            throw;
        }
    }

    /// <summary>Extends the plan that the builder has from the application's own calls.</summary>
    public delegate NodePlan Planner(AkkaConfigurationBuilder akka, IServiceProvider services);

    /// <summary>Adds the service, before or after <c>AddAkka</c>. The caller adds a <see cref="Planner"/>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(AkkaCompletion)))
            return;
        RefusedStart.AddTo(services.AddNodeServices().AddSingleton<AkkaCompletion>());
        StartAnnouncement.AddTo(services.AddPart(parts => parts.Refusal));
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

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static void RequireCompleted(ActorSystem system, AkkaConfigurationBuilder akka)
    {
        if (HostParts.Of(system).Plan != NodePlan.Of(akka))
            throw new ConfigurationException("the actor system was created before the host's start: call AddReplication after AddAkka");
    }
}
