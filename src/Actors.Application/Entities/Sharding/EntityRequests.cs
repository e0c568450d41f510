using Actors.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>Fails the start when a service, an endpoint or an entity asks for entities or an index that nobody has added.</summary>
internal sealed class EntityRequests(IServiceCollection registered, IServiceProvider services) : StartedService
{
    public override Task StartedAsync(CancellationToken cancellationToken)
    {
        var declared = services.GetRequiredService<ActorsBuilder>();
        var regions = services.GetRequiredService<ActorRegistry>().ToDictionary();

        // A node without an entity's role has only a proxy, with another name, and never calls the constructor.
        var entities = declared.Entities
            .Where(entity => regions.GetValueOrDefault(entity.Key)?.Path.Name == Uri.EscapeDataString(entity.Value));
        var ofEntities = entities.SelectMany(entity => entity.Key.GetConstructors()).SelectMany(constructor => constructor.GetParameters());
        foreach (var parameter in new ServiceRequests(registered, services).Parameters.Concat(ofEntities))
        {
            if (parameter.ParameterType is not { ContainsGenericParameters: false, GenericTypeArguments: [var entity] } type)
                continue;
            if (type.GetGenericTypeDefinition() == typeof(EntityIndex<>))
                services.GetRequiredService(type);
            if (type.GetGenericTypeDefinition() != typeof(Entities<>))
                continue;
            if (declared.IsThinClient && RegionClient.NameOfContract(entity) is null)
                throw new ConfigurationException($"{ServiceRequests.TextOf(parameter)}: use an interface with the entity's [Name]");
            if (!declared.IsThinClient && !regions.ContainsKey(RegionClient.ClassOf(entity, declared)))
                throw new ConfigurationException($"{ServiceRequests.TextOf(parameter)}: call AddEntity<{entity.Name}>(name)");
        }

        return Task.CompletedTask;
    }
}
