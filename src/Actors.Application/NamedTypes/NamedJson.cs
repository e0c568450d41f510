using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Replication;
using Actors.Typed;
using Akka.Actor;

namespace Actors.Hosting.NamedTypes;

/// <summary>What named types add to the application's codec. State machines lack it, because their keys depend on their bytes.</summary>
internal static class NamedJson
{
    /// <param name="serializer">See <see cref="DeliveryConverter"/>.</param>
    /// <param name="system">See <see cref="ActorRefConverter"/>.</param>
    public static LosslessJson Create(NamedTypeOptions names, NamedTypeSerializer? serializer = null, ExtendedActorSystem? system = null)
    {
        var own = names.Codec.Options;
        var options = new JsonSerializerOptions(own)
        {
            Encoder = own.Encoder ?? PlainTextEncoder.Instance,
            TypeInfoResolver = (own.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(AllowSealedList),

            // The application's converters come first, and so win.
            Converters =
            {
                new ActorRefConverter(system), new ActorPathConverter(), new BigIntegerConverter(), new DeliveryConverter(serializer),
                new DoneConverter(),
            },
        };
        return new LosslessJson(options, GroupLevel.Newest, names.Derived);
    }

    // A class without a base type lists itself to get a name. JSON would refuse that list on a sealed class.
    private static void AllowSealedList(JsonTypeInfo contract)
    {
        if (contract is { Type.IsSealed: true, PolymorphismOptions: not null })
            contract.PolymorphismOptions = null;
    }
}
