using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Finds what the services and endpoints of a host ask for. The endpoints exist when the host has started.</summary>
internal sealed class ServiceRequests(IServiceCollection registered, IServiceProvider services)
{
    // This package does not depend on ASP.NET Core, so it finds the endpoints by reflection.
    private const string EndpointSource = "Microsoft.AspNetCore.Routing.EndpointDataSource";

    public IEnumerable<ParameterInfo> Parameters => Handlers()
        .Concat(registered.SelectMany(service => ImplementationOf(service)?.GetConstructors() ?? []))
        .SelectMany(method => method.GetParameters());

    /// <summary>Names a parameter and its class, without the class that the compiler makes for a lambda.</summary>
    public static string TextOf(ParameterInfo parameter) =>
        $"parameter '{parameter.Name}' in {parameter.Member.DeclaringType?.FullName?.Split("+<")[0]}";

    private static Type? ImplementationOf(ServiceDescriptor service) =>
        service.IsKeyedService ? service.KeyedImplementationType : service.ImplementationType;

    private static object? PropertyOf(object? owner, string name) => owner?.GetType().GetProperty(name)?.GetValue(owner);

    private static IEnumerable<object> ItemsOf(object? owner, string name) =>
        (PropertyOf(owner, name) as IEnumerable)?.Cast<object>() ?? [];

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
