using System.Buffers.Binary;
using System.IO.Hashing;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>
/// What both sides can say about an id without its payloads. A late commit, a deletion and a new snapshot each change it.
/// </summary>
/// <param name="Deleted">The number before the first event; the highest one for an id without events.</param>
internal readonly record struct IdSummary(long Highest, long Deleted, long Events)
{
    /// <summary>The sum of the hashes of the number and time of each snapshot.</summary>
    public long SnapshotSum { get; init; }

    /// <summary>The part that the table of events decides.</summary>
    public IdSummary Numbers => this with { SnapshotSum = 0 };

    /// <summary>The part that the table of snapshots decides.</summary>
    public IdSummary Snapshots => new() { SnapshotSum = SnapshotSum };

    public static long HashOfSnapshot(long number, long time)
    {
        Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[sizeof(long)..], time);
        return (long)XxHash64.HashToUInt64(bytes);
    }

    /// <summary>Answers <see cref="JournalRequest.ReadSummaries"/>.</summary>
    public static void Answer(ref ByteReader ids, IStateReader state, ByteWriter answer)
    {
        while (ids.Remaining > 0)
        {
            var record = IdRecord.Of(state, ids.Block().Span) ?? IdRecord.New;
            answer.Int64(record.Highest);
            answer.Int64(record.Deleted);
            answer.Int64(record.ImportedEvents);
            answer.Int64(record.ImportedSnapshotSum);
        }
    }

    public static IdSummary Read(ref ByteReader reader) =>
        new(reader.Int64(), reader.Int64(), reader.Int64()) { SnapshotSum = reader.Int64() };
}
