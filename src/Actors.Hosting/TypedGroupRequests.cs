using System.Collections;
using System.Reflection;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting;

/// <summary>Fails the start of a host when a service or endpoint asks for a typed group ambiguously, or by a wrong name.</summary>
/// <remarks>The container would notice that only at the first request, when the release is rolled out.</remarks>
internal sealed class TypedGroupRequests(IServiceCollection registered, IServiceProvider services) : IHostedLifecycleService
{
    // This package does not depend on ASP.NET Core, so it finds the endpoints by reflection.
    private const string EndpointSource = "Microsoft.AspNetCore.Routing.EndpointDataSource";

    // The web server has built its endpoints only now.
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var system = services.GetService<ActorSystem>();
        if (system is null || FeatureGroup.AllOf(system).Count == 0)
            return Task.CompletedTask;
        var constructors = registered.SelectMany(service => ImplementationOf(service)?.GetConstructors() ?? []);
        foreach (var parameter in Handlers().Concat(constructors).SelectMany(method => method.GetParameters()).Where(IsOurs))
            Check(system, parameter);
        return Task.CompletedTask;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static void Check(ActorSystem system, ParameterInfo parameter)
    {
        var keyed = parameter.GetCustomAttribute<FromKeyedServicesAttribute>();
        if (keyed is { Key: null })     // it inherits the key of its service
            return;
        try
        {
            _ = KeyedGroup.FeatureFor(system, parameter.ParameterType, keyed?.Key?.ToString());
        }
        catch (ConfigurationException e)
        {
            var owner = parameter.Member.DeclaringType?.FullName?.Split("+<")[0];       // without the class of a lambda
            throw new ConfigurationException($"parameter '{parameter.Name}' in {owner}: {e.Message}");
        }
    }

    private static Type? ImplementationOf(ServiceDescriptor service) =>
        service.IsKeyedService ? service.KeyedImplementationType : service.ImplementationType;

    private static object? PropertyOf(object? owner, string name) => owner?.GetType().GetProperty(name)?.GetValue(owner);

    private static IEnumerable<object> ItemsOf(object? owner, string name) =>
        (PropertyOf(owner, name) as IEnumerable)?.Cast<object>() ?? [];

    // An application may register a typed group itself.
    private bool IsOurs(ParameterInfo parameter) =>
        parameter.ParameterType is { IsGenericType: true, ContainsGenericParameters: false } type
        && type.GetGenericTypeDefinition() == typeof(TypedGroup<,>)
        && registered.All(service => service.ServiceType != type);

    /// <summary>The handlers of minimal APIs, and the actions and constructors of controllers.</summary>
    private List<MethodBase> Handlers()
    {
        if (registered.FirstOrDefault(service => service.ServiceType.FullName == EndpointSource) is not { } source)
            return [];
        var endpoints = ItemsOf(services.GetService(source.ServiceType), "Endpoints");
        var metadata = endpoints.SelectMany(endpoint => ItemsOf(endpoint, "Metadata")).ToList();
        var actions = metadata.Select(item => PropertyOf(item, "MethodInfo")).OfType<MethodInfo>().ToList();
        return [.. metadata.OfType<MethodInfo>(), .. actions, .. actions.SelectMany(action => action.ReflectedType!.GetConstructors())];
    }
}
