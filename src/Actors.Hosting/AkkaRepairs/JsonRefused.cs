using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Actors.Hosting;

/// <summary>Replaces Akka's JSON serializer. It refuses every message, so only types with a codec are sent or received.</summary>
/// <remarks>
/// The serializer id in a message decides how Akka reads it. Id 1 is JSON that names the types to create, so anybody who reaches the port could run code.
/// <c>allow-unregistered-types = off</c> stops only the sending. The setting <c>akka.actor.serializers.json</c> selects this serializer.
/// </remarks>
internal sealed class JsonRefused : Serializer
{
    /// <summary>Akka calls this constructor, with the settings of its JSON serializer.</summary>
    public JsonRefused(ExtendedActorSystem system, Config settings) : base(system) => _ = settings;

    /// <summary>The id of Akka's JSON serializer.</summary>
    public override int Identifier => 1;

    /// <summary>False, because the JSON itself contains the type names.</summary>
    public override bool IncludeManifest => false;

    /// <summary>Refuses.</summary>
    /// <exception cref="SerializationException">Always.</exception>
    public override byte[] ToBinary(object obj) =>
        throw new SerializationException($"no serializer is bound to {obj?.GetType().FullName}, and JSON with type names is not sent: bind one in akka.actor.serialization-bindings");

    /// <summary>Refuses.</summary>
    /// <exception cref="SerializationException">Always.</exception>
    public override object FromBinary(byte[] bytes, Type type) =>
        throw new SerializationException($"a message of {bytes?.Length} bytes in JSON with type names (serializer 1) is refused");
}
