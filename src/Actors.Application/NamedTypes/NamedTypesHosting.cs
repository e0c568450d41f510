using Actors.Hosting.NamedTypes;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Sends and stores an application's messages, events and snapshots under declared names.</summary>
internal static class NamedTypesHosting
{
    /// <param name="named">The types that this node reads.</param>
    /// <param name="bound">The types that it writes under their names, with all that derive from them.</param>
    public static AkkaConfigurationBuilder WithDeclaredTypes(
        this AkkaConfigurationBuilder builder, IEnumerable<(string Name, Type Type)> named, Type[] bound, NamedTypeOptions options)
    {
        var declared = builder.Setups.OfType<Declarations>().FirstOrDefault() ?? AddDeclarations(builder);
        declared.Add(named, options);
        if (options.ReadOnly)
            Array.ForEach(bound, declared.Trial.Add);
        FormerNames.AddTo(declared, options.FormerNames);
        declared.Fallback.AddTo(builder);
        return builder.WithCustomSerializer("actors-named-types", options.ReadOnly ? [] : bound, system =>
            declared.Trial.Serializer = new NamedTypeSerializer(system, declared));
    }

    private static Declarations AddDeclarations(AkkaConfigurationBuilder builder)
    {
        var declared = new Declarations();
        builder.AddSetup(declared).AddStartup((system, _) =>
        {
            declared.Log.Warn(system, declared.Doubts);
            declared.Fallback.WarnOfUntriedValues(system);
        });
        return declared;
    }
}
