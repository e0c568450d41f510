using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

namespace Actors.Hosting.NamedTypes;

/// <summary>Writes a message of an <see cref="AtLeastOnceDeliverySnapshot"/> with its declared name. No other type is built.</summary>
/// <remarks>A text needs no name. A <see cref="ShardingEnvelope"/> around the message becomes the property <c>EntityId</c>.</remarks>
/// <param name="serializer">Null for the checks at the start, which have no values.</param>
internal sealed class DeliveryConverter(NamedTypeSerializer? serializer) : JsonConverter<UnconfirmedDelivery>, ILosslessConverter
{
    public override UnconfirmedDelivery Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var stored = JsonElement.ParseValue(ref reader);
        var content = stored.GetProperty("Message");
        var message = stored.TryGetProperty("Name", out var name)
            ? serializer!.FromBinary(JsonMarshal.GetRawUtf8Value(content).ToArray(), name.GetString())
            : content.GetString();
        if (stored.TryGetProperty("EntityId", out var entity))
            message = new ShardingEnvelope(entity.GetString()!, message!);
        var destination = ActorPath.Parse(stored.GetProperty("Destination").GetString()!);
        return new UnconfirmedDelivery(stored.GetProperty("DeliveryId").GetInt64(), destination, message);
    }

    public override void Write(Utf8JsonWriter writer, UnconfirmedDelivery value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        writer.WriteNumber("DeliveryId", value.DeliveryId);
        writer.WriteString("Destination", value.Destination.ToSerializationFormat());
        var message = value.Message;
        if (message is ShardingEnvelope envelope)
        {
            writer.WriteString("EntityId", envelope.EntityId);
            message = envelope.Message;
        }

        if (message is string text)
        {
            writer.WriteString("Message", text);
        }
        else
        {
            var (name, json) = serializer!.Write(message);
            writer.WriteString("Name", name);
            writer.WritePropertyName("Message");
            writer.WriteRawValue(json, skipInputValidation: true);
        }

        writer.WriteEndObject();
    }

    public bool AreSame(object value, object read) => ((UnconfirmedDelivery)value).DeliveryId == ((UnconfirmedDelivery)read).DeliveryId;
}
