using System.Reflection;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Fails the start of a host when a service or endpoint asks for a typed group ambiguously, or by a wrong name.</summary>
/// <remarks>The container would notice that only at the first request, when the release is rolled out.</remarks>
internal sealed class TypedGroupRequests(IServiceCollection registered, IServiceProvider services) : StartedService
{
    public override Task StartedAsync(CancellationToken cancellationToken)
    {
        var system = services.GetService<ActorSystem>();
        if (system is null || HostParts.Of(system).FeatureGroups.Count == 0)
            return Task.CompletedTask;
        foreach (var parameter in new ServiceRequests(registered, services).Parameters.Where(IsOurs))
            Check(services.GetRequiredService<TypedGroups>(), parameter);
        return Task.CompletedTask;
    }

    private static void Check(TypedGroups groups, ParameterInfo parameter)
    {
        var keyed = parameter.GetCustomAttribute<FromKeyedServicesAttribute>();
        if (keyed is { Key: null })     // it inherits the key of its service
            return;
        try
        {
            _ = groups.FeatureFor(parameter.ParameterType, keyed?.Key?.ToString());
        }
        catch (ConfigurationException e)
        {
            throw new ConfigurationException($"{ServiceRequests.TextOf(parameter)}: {e.Message}");
        }
    }

    // An application may register a typed group itself.
    private bool IsOurs(ParameterInfo parameter) =>
        parameter.ParameterType is { IsGenericType: true, ContainsGenericParameters: false } type
        && type.GetGenericTypeDefinition() == typeof(TypedGroup<,>)
        && registered.All(service => service.ServiceType != type);
}
