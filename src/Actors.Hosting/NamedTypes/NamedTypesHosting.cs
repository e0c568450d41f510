using Actors.Hosting.NamedTypes;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Hosting;

/// <summary>Sends and stores an application's messages, events and snapshots under declared names.</summary>
/// <example>
/// <code>
/// [JsonDerivedType(typeof(AddItem), "add-item"), JsonDerivedType(typeof(ItemAdded), "item-added")]
/// public interface ICartMessage;
///
/// akka.WithNamedTypes&lt;ICartMessage&gt;();
/// </code>
/// </example>
public static class NamedTypesHosting
{
    /// <summary>Serializes the types that <typeparamref name="TBase"/> lists, with the JSON rules of typed state machines.</summary>
    /// <remarks>
    /// A running application needs a roll-out with <see cref="NamedTypeOptions.ReadOnly"/> first. Further calls add further base types.
    /// For messages between state machines, pass the base type that they already have, because a second list could change them. With
    /// former names, add your own <c>NewtonSoftJsonSerializerSetup</c> first.
    /// </remarks>
    /// <typeparam name="TBase">An interface or class that names its types, or itself, with <c>[JsonDerivedType]</c>.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">Sets the options.</param>
    /// <exception cref="ConfigurationException">A name is missing or used twice, or JSON cannot keep a type.</exception>
    public static AkkaConfigurationBuilder WithNamedTypes<TBase>(
        this AkkaConfigurationBuilder builder, Action<NamedTypeOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new NamedTypeOptions();
        configure?.Invoke(options);
        var listed = Declarations.ListedBy(typeof(TBase));

        // With the binding of the base type, a type that is missing in its list is refused, and does not reach Akka's fallback.
        return builder.WithDeclaredTypes(listed, [typeof(TBase), .. listed.Select(each => each.Type)], options);
    }

    /// <param name="named">The types that this node reads.</param>
    /// <param name="bound">The types that it writes under their names, with all that derive from them.</param>
    internal static AkkaConfigurationBuilder WithDeclaredTypes(
        this AkkaConfigurationBuilder builder, IEnumerable<(string Name, Type Type)> named, Type[] bound, NamedTypeOptions options)
    {
        var declared = builder.Setups.OfType<Declarations>().FirstOrDefault() ?? AddDeclarations(builder);
        declared.Add(named, options);
        if (options.ReadOnly)
            Array.ForEach(bound, declared.Trial.Add);
        FormerNames.AddTo(declared, options.FormerNames);
        declared.Fallback.AddTo(builder);
        return builder.WithCustomSerializer("actors-named-types", options.ReadOnly ? [] : bound, system =>
        {
            declared.Fallback.RequireFormerNames(system);
            return declared.Trial.Serializer = new NamedTypeSerializer(system, declared);
        });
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
