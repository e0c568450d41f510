using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>What a message, a timer or an effect inherits from its request. A return or a result brings it back.</summary>
/// <remarks>It looks like the header of an unknown serializer.</remarks>
/// <param name="Context">The caller's context as JSON; empty for none.</param>
/// <param name="Erasure">The last erasure of the entity that has made the item; 0 for none.</param>
internal readonly record struct PayloadStamp(string Context, long Erasure)
{
    public static readonly PayloadStamp None = new(Context: "", Erasure: 0);

    private enum Field
    {
        Context = 1,
        Erasure = 2,
        Payload = 3,
    }

    public static (PayloadStamp Stamp, ReadOnlyMemory<byte> Payload) Split(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (bytes.Length < sizeof(int) || reader.Int32() != PayloadCodec.Stamped)
            return (None, bytes);
        _ = reader.Text();      // the manifest
        var stamp = None;
        ReadOnlyMemory<byte> payload = default;
        for (var field = new FieldReader(bytes[^reader.Remaining..]); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Context: stamp = stamp with { Context = field.Text() }; break;
                case Field.Erasure: stamp = stamp with { Erasure = field.Int64() }; break;
                case Field.Payload: payload = field.Bytes(); break;
            }
        }

        return (stamp, payload);
    }

    /// <summary>An empty stamp adds no byte, and an empty payload stays empty.</summary>
    public ReadOnlyMemory<byte> AddTo(ReadOnlyMemory<byte> payload)
    {
        if (this == None || payload.IsEmpty)
            return payload;
        var bytes = new ByteWriter(48 + Context.Length + payload.Length);
        PayloadCodec.WritePayloadHeader(bytes, PayloadCodec.Stamped, manifest: "");
        var fields = new FieldWriter(bytes);
        fields.Text((int)Field.Context, Context);
        fields.Int64((int)Field.Erasure, Erasure);
        fields.Bytes((int)Field.Payload, payload.Span);
        return bytes.Memory;
    }
}
