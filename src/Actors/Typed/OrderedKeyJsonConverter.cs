using System.Text.Json;
using System.Text.Json.Serialization;

namespace Actors.Typed;

/// <summary>Writes an <see cref="OrderedKey"/> as a JSON string. It needs no registration.</summary>
/// <remarks>It is public for generated serializers.</remarks>
public sealed class OrderedKeyJsonConverter : JsonConverter<OrderedKey>
{
    /// <inheritdoc/>
    public override OrderedKey Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return OrderedKey.Parse(reader.GetString() ?? "");
        }
        catch (FormatException e)
        {
            throw new JsonException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, OrderedKey value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteStringValue(value.ToString());
    }
}
