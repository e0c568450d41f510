using System.Globalization;
using Actors.Hosting.Projections;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>An event that a projection has read and not committed.</summary>
/// <param name="offset">The offset of its slice when this event and all before it are committed.</param>
internal sealed class PendingEvent(StoredEvent stored, ReadOnlyMemory<byte> content, Offset offset, DecodeEvent decode)
{
    private IReadOnlyList<EventEnvelope>? _envelopes;

    /// <summary>Throws the exception of the serializer or the adapter, if the event cannot be read.</summary>
    public IReadOnlyList<EventEnvelope> Envelopes => _envelopes ??= decode(stored, content, offset);

    public string OffsetText => offset is Sequence one ? one.Value.ToString(CultureInfo.InvariantCulture) : offset.ToString();

    public long[] Places => offset is Sequence one ? [one.Value] : [.. ((GroupOffsets)offset).Positions];

    public EventId Id => new(stored.Id, stored.Number);

    /// <inheritdoc cref="SlicePlan.Replays"/>
    public bool IsReplay { get; init; }

    public bool IsSkipped { get; private set; }

    public int Bytes => content.Length;

    /// <summary>The wall clock of the node that wrote it, in ticks.</summary>
    public long Timestamp => PayloadCodec.TimestampOf(content);

    /// <summary>Decodes the event while earlier ones are being committed.</summary>
    public void Prepare()
    {
        try
        {
            _ = Envelopes;
        }
        catch (Exception)
        {
            // It fails again when it is next, and is reported then.
        }
    }

    /// <summary>Leaves only the offset to commit.</summary>
    public void Skip()
    {
        _envelopes = [];
        IsSkipped = true;
    }

    public override string ToString() => $"event {stored.Number} of '{stored.Id}'";
}
