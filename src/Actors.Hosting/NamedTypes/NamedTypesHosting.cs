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
    /// </remarks>
    /// <typeparam name="TBase">An interface or class that names each of its types with <c>[JsonDerivedType]</c>.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">Sets the options.</param>
    /// <exception cref="ConfigurationException">A name is missing or used twice, or JSON cannot build a type.</exception>
    public static AkkaConfigurationBuilder WithNamedTypes<TBase>(
        this AkkaConfigurationBuilder builder, Action<NamedTypeOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new NamedTypeOptions();
        configure?.Invoke(options);
        var declared = builder.Setups.OfType<Declarations>().FirstOrDefault() ?? new Declarations();
        var listed = declared.Add(typeof(TBase), options.Codec);
        FormerNames.AddTo(builder, declared, options.FormerNames);

        // With the binding of the base type, a type that is missing in its list is refused, and does not reach Akka's fallback.
        Type[] bound = options.ReadOnly ? [] : [typeof(TBase), .. listed];
        return builder.AddSetup(declared).WithCustomSerializer("actors-named-types", bound, system =>
        {
            FormerNames.RequireInUse(system, declared);
            return new NamedTypeSerializer(system, declared.Types);
        });
    }
}
