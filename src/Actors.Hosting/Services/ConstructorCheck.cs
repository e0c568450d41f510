using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting;

/// <summary>Checks at the start a class that the services create later. Otherwise a forgotten service would show only then.</summary>
internal static class ConstructorCheck
{
    /// <summary>One line about a service that the constructor needs and nobody has added. Usually null.</summary>
    /// <param name="given">The type of an argument that does not come from the services.</param>
    public static string? Lack(Type type, IServiceProvider services, Type? given = null)
    {
        if (type.GetConstructors() is not [var constructor] || services.GetService<IServiceProviderIsService>() is not { } known)
            return null;
        var missing = constructor.GetParameters().FirstOrDefault(parameter =>
            !parameter.HasDefaultValue && !parameter.IsDefined(typeof(FromKeyedServicesAttribute), inherit: true)
            && parameter.ParameterType != given && !known.IsService(parameter.ParameterType));
        return missing is null ? null : $"{type.Name} needs a {missing.ParameterType.Name}: add one to the services";
    }
}
