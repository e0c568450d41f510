using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>Where an entity is, for sharding and for the journal.</summary>
/// <param name="Type">The name of its shard region.</param>
/// <param name="Group">The name of its journal group.</param>
internal sealed record EntityAddress(string Type, string Id, string PersistenceId = "", string Group = "")
{
    public static readonly EntityAddress None = new("", "");

    public byte[] Key => Encoding.UTF8.GetBytes(PersistenceId);

    public static EntityAddress Read(ref ByteReader reader) => new(reader.Text(), reader.Text(), reader.Text(), reader.Text());

    public void Write(ByteWriter writer)
    {
        writer.Text(Type);
        writer.Text(Id);
        writer.Text(PersistenceId);
        writer.Text(Group);
    }
}

/// <summary>The numbers are stored, so they stay.</summary>
internal enum ParcelKind : byte
{
    Message = 1,
    Return = 2,
    Timer = 3,
    EffectResult = 4,

    /// <summary>Only in the answer with <see cref="WaitingItems"/>.</summary>
    Effect = 5,

    /// <summary>A <c>Tell</c> that waited when its entity stopped. The journal and a node of 0.5.0 treat it as a result.</summary>
    Tell = 6,
}

/// <summary>Anything that waits for an entity's handler.</summary>
/// <param name="Payload">The application's message. The journal does not read it.</param>
internal sealed record Parcel(ParcelKind Kind, ReadOnlyMemory<byte> Payload)
{
    /// <summary>A parcel must fit a batch of steps.</summary>
    public const int MaxPayloadBytes = 32_000;

    /// <summary>Only a message and a return have addresses.</summary>
    public EntityAddress From { get; init; } = EntityAddress.None;

    public EntityAddress To { get; init; } = EntityAddress.None;

    /// <summary>The name of a timer, or the reason of a return.</summary>
    public string Text { get; init; } = "";

    /// <summary>For a parcel that was parked, its first <see cref="InboxItem.Id"/>. Null below level 9.</summary>
    public RequestId? FirstId { get; init; }

    public static Parcel Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new Parcel((ParcelKind)reader.Byte(), reader.Block())
        {
            From = EntityAddress.Read(ref reader),
            To = EntityAddress.Read(ref reader),
            Text = reader.Text(),
            FirstId = reader.Remaining > 0 ? RequestId.Decode(reader.Block()) : null,
        };
    }

    /// <summary>True when the parcel stems from a request of its entity from before that erasure. A message is its sender's.</summary>
    public bool IsErasedBy(long erasure) =>
        erasure > 0 && Kind is not ParcelKind.Message && PayloadStamp.Split(Payload).Stamp.Erasure < erasure;

    /// <exception cref="CommandRejectedException">The parcel is no message.</exception>
    public Parcel Returned(string reason) => Kind is ParcelKind.Message
        ? new Parcel(ParcelKind.Return, Payload) { From = To, To = From, Text = reason }
        : throw new CommandRejectedException("only a message can return: run this item, or drop it");

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte((byte)Kind);
        writer.Block(Payload.Span);
        From.Write(writer);
        To.Write(writer);
        writer.Text(Text);
        if (FirstId is { } first)
            writer.Block(first.Encode());
        return writer.ToArray();
    }

    /// <summary>Replies of the journal have this text, so it changes only with a level.</summary>
    public string Describe() => Kind switch
    {
        ParcelKind.Message => $"message from {KeyValueText.Describe(From.Key)}",
        ParcelKind.Return => $"return from {KeyValueText.Describe(From.Key)}",
        ParcelKind.Timer => $"timer {KeyValueText.Describe(Encoding.UTF8.GetBytes(Text))}",
        _ => "result of an effect",
    };
}
