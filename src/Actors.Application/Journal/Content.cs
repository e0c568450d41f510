using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The bytes of an event or snapshot. Small ones are in the record itself, large ones in parts that were stored before.</summary>
/// <param name="Upload">The number under which the parts are stored; 0 when the bytes are here.</param>
/// <param name="Parts">The number of parts.</param>
/// <param name="Bytes">Empty when there are parts.</param>
internal readonly record struct Content(long Upload, int Parts, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Longer content is stored in parts.</summary>
    public const int MaxInline = 32 << 10;

    public static Content Read(ref ByteReader reader) => new(reader.Int64(), reader.Int32(), reader.Block());

    public void Write(ByteWriter writer)
    {
        writer.Int64(Upload);
        writer.Int32(Parts);
        writer.Block(Bytes.Span);
    }
}

/// <summary>An event as the journal stores it.</summary>
/// <param name="Content">What only the plugin reads: the payload with its serializer, and the writer.</param>
/// <param name="Tags">The tags by which the event can be found.</param>
internal sealed record EventRecord(Content Content, IReadOnlyList<string> Tags)
{
    public static EventRecord Read(ref ByteReader reader) => new(Content.Read(ref reader), ByteReader.Array(ref reader, 4, (ref ByteReader r) => r.Text()));

    /// <summary>Looks at a record without decoding it.</summary>
    public static bool HasTag(ref ByteReader record, ReadOnlySpan<byte> tag)
    {
        Content.Read(ref record);
        for (var left = record.Int32(); left > 0; left--)
        {
            if (record.Block().Span.SequenceEqual(tag))
                return true;
        }

        return false;
    }

    public void Write(ByteWriter writer)
    {
        Content.Write(writer);
        writer.Int32(Tags.Count);
        foreach (var tag in Tags)
            writer.Text(tag);
    }
}

/// <summary>An event that was read from the journal.</summary>
/// <param name="Id">Its persistence id.</param>
/// <param name="Number">Its sequence number.</param>
/// <param name="Place">Its place among all events, in the order of their commit.</param>
/// <param name="Event">The event.</param>
/// <param name="Marks">Its <see cref="SkipMarks"/>.</param>
internal sealed record StoredEvent(string Id, long Number, long Place, EventRecord Event, IReadOnlyList<SkipMark> Marks);

/// <summary>Events of one id, and the number at which the next page begins.</summary>
internal readonly record struct EventPage(IReadOnlyList<StoredEvent> Events, long Next);

/// <summary>A snapshot that was read from the journal.</summary>
internal sealed record StoredSnapshot(long Number, DateTime Time, Content Content);

/// <summary>The snapshots of one id that a request concerns.</summary>
internal readonly record struct SnapshotRange(long MinNumber, long MaxNumber, DateTime MinTime, DateTime MaxTime)
{
    public bool Contains(StoredSnapshot snapshot)
        => snapshot.Number >= MinNumber && snapshot.Number <= MaxNumber && snapshot.Time >= MinTime && snapshot.Time <= MaxTime;
}
