using System.Runtime.Serialization;
using System.Text;
using Actors.Delivery;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Wire;

namespace Actors;

/// <summary>Writes a value as its declared name and its JSON, for topics and links. A text has the empty name.</summary>
internal sealed class NamedCodec : IPayloadCodec
{
    /// <summary>Set while the actor system is configured.</summary>
    public Declarations? Declared { get; set; }

    private NamedTypeSerializer Serializer =>
        Declared?.Trial.Serializer ?? throw new InvalidOperationException("the codec of named types works only after the host's start");

    public ReadOnlyMemory<byte> Encode(object message)
    {
        try
        {
            var bytes = new ByteWriter();
            bytes.Text(message is string ? "" : Serializer.Manifest(message));
            bytes.Raw(message is string text ? Encoding.UTF8.GetBytes(text) : StoredOnlyJson.AsMessage(message, Serializer.ToBinary));
            return bytes.Memory;
        }
        catch (SerializationException e)
        {
            throw new ArgumentException(e.Message, nameof(message), e);
        }
    }

    public object Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new ByteReader(payload);
        var name = reader.Text();
        var value = reader.Raw(reader.Remaining);
        return name.Length == 0 ? Encoding.UTF8.GetString(value) : Serializer.FromBinary(value.ToArray(), name);
    }
}
