using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.Hosting.NamedTypes;

/// <summary>Writes an <see cref="IActorRef"/> as its path, with the address of its node.</summary>
/// <param name="system">
/// Null for the codec that writes. It reads each value back to check it, and a stopped actor would resolve to another path.
/// </param>
internal sealed class ActorRefConverter(ExtendedActorSystem? system) : JsonConverter<IActorRef>
{
    public static LosslessJson AddTo(JsonCodec codec, ExtendedActorSystem? system) =>
        new(new JsonSerializerOptions(codec.Options) { Converters = { new ActorRefConverter(system) } }, checksTypes: true);

    public override IActorRef Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var path = reader.GetString()!;
        if (path.Length == 0)
            return ActorRefs.Nobody;
        return system is null ? new Unresolved(path) : system.Provider.ResolveActorRef(path);
    }

    public override void Write(Utf8JsonWriter writer, IActorRef value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value switch
        {
            Nobody => "",
            Unresolved unresolved => unresolved.Text,
            _ => Serialization.SerializedActorPath(value),
        });

    private sealed class Unresolved(string text) : MinimalActorRef
    {
        public string Text => text;

        public override ActorPath Path => field ??= ActorPath.Parse(text);

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}
