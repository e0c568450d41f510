using System.Diagnostics;
using Actors.Hosting.NamedTypes;
using Actors.Hosting.Projections;
using Actors.Wire;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>An event that a projection has read and not committed.</summary>
/// <param name="offset">The places of <see cref="Offset"/>, as the application gets them.</param>
internal sealed class PendingEvent(StoredEvent stored, ReadOnlyMemory<byte> content, Offset offset, DecodeEvent decode) : FeedEntry
{
    private IReadOnlyList<EventEnvelope>? _envelopes;

    /// <summary>Throws the exception of the serializer or the adapter, if the event cannot be read.</summary>
    public IReadOnlyList<EventEnvelope> Envelopes => _envelopes ??= decode(stored, content, offset);

    public override SliceOffset Offset => new(offset is Sequence one ? [one.Value] : [.. ((GroupOffsets)offset).Positions], Scan);

    public string OffsetText => Offset.ToString();

    /// <summary>The scan that is under way when it is committed.</summary>
    public ScanPosition? Scan { get; init; }

    public EventId Id => new(stored.Id, stored.Number);

    public override long Place => stored.Place;

    /// <inheritdoc cref="SlicePlan.Replays"/>
    public bool IsReplay { get; init; }

    public bool IsSkipped { get; private set; }

    public int Bytes => content.Length;

    /// <summary>The wall clock of the node that wrote it, in ticks.</summary>
    public long Timestamp => PayloadCodec.TimestampOf(content);

    /// <summary>True after the event was decoded or skipped.</summary>
    public bool IsReadable => _envelopes is not null;

    /// <summary>The declared name of its type; null when another serializer has written it, or its header is damaged.</summary>
    public string? TypeName => ReadHeader().TypeName;

    /// <summary>A traced entity names its span as the writer of its events.</summary>
    public ActivityContext? Trace =>
        ActivityContext.TryParse(ReadHeader().Writer, traceState: null, isRemote: true, out var span) ? span : null;

    public bool IsErasure => ErasureMark.Is(content);

    /// <summary>The context of its request as JSON; empty for none.</summary>
    public string Context => field ??= ReadHeader().Context ?? "";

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

    private (string? Writer, string? Context, string? TypeName) ReadHeader()
    {
        try
        {
            var reader = new ByteReader(content);
            var (writer, context) = PayloadCodec.SplitWriter(PayloadCodec.ReadEventHeader(ref reader).Writer);
            var (serializer, manifest) = PayloadCodec.ReadPayloadHeader(ref reader);
            return (writer, context, serializer == NamedTypeSerializer.Id ? manifest : null);
        }
        catch (MalformedException)
        {
            return default;
        }
    }
}
