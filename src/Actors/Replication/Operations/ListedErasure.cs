using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>A state machine whose erasures outlast a restore.</summary>
internal interface IRepeatsErasures
{
    /// <summary>Erases again in the restored state, before the group serves. A repetition does no harm.</summary>
    /// <param name="time">The present, in milliseconds since 1970.</param>
    void Repeat(IReadOnlyList<ListedErasure> erasures, long time, ApplyContext context);
}

/// <summary>An erasure, as the target of the backups lists it.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="Mark">The sequence number of its mark.</param>
/// <param name="Revision">That of its group. A backup with a lower one may lack the erasure.</param>
internal sealed record ListedErasure(string Id, long Mark, long Revision)
{
    /// <summary>So many of the longest ids fit into one command.</summary>
    public const int PerCommand = 50;

    public static ListedErasure[] ReadAll(ref ByteReader reader) =>
        ByteReader.Array(ref reader, sizeof(int) + (2 * sizeof(long)),
            (ref each) => new ListedErasure(each.Text(), each.Int64(), each.Int64()));

    public static void WriteAll(ByteWriter writer, IReadOnlyCollection<ListedErasure> erasures)
    {
        writer.Int32(erasures.Count);
        foreach (var (id, mark, revision) in erasures)
        {
            writer.Text(id);
            writer.Int64(mark);
            writer.Int64(revision);
        }
    }

    /// <summary>The content of <see cref="OperationKind.RepeatErasures"/>.</summary>
    public static ReadOnlyMemory<byte> EncodeStep(DateTimeOffset time, IReadOnlyCollection<ListedErasure> erasures)
    {
        var writer = new ByteWriter();
        writer.Int64(time.ToUnixTimeMilliseconds());
        WriteAll(writer, erasures);
        return writer.Memory;
    }

    public static (long Time, ListedErasure[] Erasures) DecodeStep(ReadOnlyMemory<byte> content)
    {
        var reader = new ByteReader(content);
        return (reader.Int64(), ReadAll(ref reader));
    }
}
