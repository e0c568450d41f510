using System.Reflection;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Akka.Configuration;

namespace Actors;

/// <summary>Checks the two types and the function of a call of <see cref="ActorsBuilder.Upgrade"/>.</summary>
internal static class NamedUpgrade
{
    /// <exception cref="ConfigurationException">A type has no name, a reply changes, or the function is not deterministic.</exception>
    public static UpgradeStep Of<TOld, TNew>(Func<TOld, TNew> upgrade)
    {
        var subject = $"the upgrade of {typeof(TOld).Name} to {typeof(TNew).Name}";
        var names = $"{NameOf(typeof(TOld), subject)}\n{NameOf(typeof(TNew), subject)}";
        if (typeof(TOld).GetInterfaces().Except(typeof(TNew).GetInterfaces()).FirstOrDefault(IsRequest) is { } request)
        {
            throw new ConfigurationException($"{subject} changes the reply that old callers expect: "
                + $"give {typeof(TNew).Name} IRequest<{request.GenericTypeArguments[0].Name}>, or keep a handler for each request");
        }

        const string Cure = "so each read would differ: use only the old value";
        var walk = new CodeWalk(upgrade.Method.DeclaringType ?? typeof(TOld));
        if (DeterminismCheck.FlawsOf(walk, [upgrade.Method], Cure).ToList() is [_, ..] flaws)
            throw new ConfigurationException($"{subject}: {string.Join("; ", flaws)}");
        return new UpgradeStep(typeof(TOld), typeof(TNew), names, old => upgrade((TOld)old), upgrade.Method);
    }

    private static bool IsRequest(Type contract) => contract.IsGenericType && contract.GetGenericTypeDefinition() == typeof(IRequest<>);

    private static string NameOf(Type type, string subject)
    {
        if (type.IsAbstract || UnionType.Is(type))
            throw new ConfigurationException($"{subject}: {type.Name} has no instances: upgrade the types of the values themselves");
        return type.GetCustomAttribute<NameAttribute>(inherit: false)?.Name
            ?? throw new ConfigurationException($"{subject}: {type.Name} has no declared name: give it [Name(\"a-name\")]");
    }
}
