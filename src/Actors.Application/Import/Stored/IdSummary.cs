using System.Buffers.Binary;
using System.IO.Hashing;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.Import;

/// <summary>
/// What both sides can say about an id without its payloads. A late commit, a replaced row, a deletion and a snapshot change it.
/// </summary>
/// <param name="Deleted">The number before the first event; the highest one for an id without events.</param>
internal readonly record struct IdSummary(long Highest, long Deleted, long Events)
{
    /// <summary>With this and the next number, no database overflows in a hash or in their sum.</summary>
    private const long Modulus = int.MaxValue;
    private const long Factor = 3_000_000_019;

    /// <summary>The sum of the hashes of the offset and time of each event.</summary>
    /// <remarks>It lacks the events that came before the seventh level. So such an id differs, and its repair sets the sum.</remarks>
    public long EventSum { get; init; }

    /// <summary>The sum of the hashes of the number and time of each snapshot.</summary>
    public long SnapshotSum { get; init; }

    /// <summary>The part that the table of events decides.</summary>
    public IdSummary Numbers => this with { SnapshotSum = 0 };

    /// <summary>The part that the table of snapshots decides.</summary>
    public IdSummary Snapshots => new() { SnapshotSum = SnapshotSum };

    /// <param name="content">At least its beginning, which is the time.</param>
    public static long HashOfEvent(long place, ReadOnlyMemory<byte> content)
    {
        var time = content.Length < sizeof(long) ? 0 : PayloadCodec.TimestampOf(content);
        return ((place % Modulus * Factor) + (time % Modulus)) % Modulus;
    }

    /// <summary><see cref="HashOfEvent"/> of two columns.</summary>
    public static FormattableString HashInSql(string place, string time) =>
        $"((({place} % {Modulus}) * {Factor}) + (COALESCE({time}, 0) % {Modulus})) % {Modulus}";

    public static long HashOfSnapshot(long number, long time)
    {
        Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[sizeof(long)..], time);
        return (long)XxHash64.HashToUInt64(bytes);
    }

    /// <summary>Answers <see cref="JournalRequest.ReadSummariesWithSums"/>, or the one without them of the last release.</summary>
    public static void Answer(ref ByteReader ids, IStateReader state, ByteWriter answer, bool withEventSums)
    {
        while (ids.Remaining > 0)
        {
            var record = IdRecord.Of(state, ids.Block().Span) ?? IdRecord.New;
            answer.Int64(record.Highest);
            answer.Int64(record.Deleted);
            answer.Int64(record.ImportedEvents);
            answer.Int64(record.ImportedSnapshotSum);
            if (withEventSums)
                answer.Int64(record.ImportedEventSum);
        }
    }

    public static IdSummary Read(ref ByteReader reader) =>
        new(reader.Int64(), reader.Int64(), reader.Int64()) { SnapshotSum = reader.Int64(), EventSum = reader.Int64() };
}
