using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The relation between two histories of accepted losses.</summary>
internal enum Kinship
{
    /// <summary>Both sides know the same losses. They are one group, and epochs decide between them.</summary>
    Same,

    /// <summary>The other side knows a loss that this one lacks, so the group went on without this side.</summary>
    Behind,

    /// <summary>The other side lacks a loss that this one knows.</summary>
    Ahead,

    /// <summary>Each side knows a loss that the other lacks, so two groups went on.</summary>
    Parted,
}

/// <summary>Histories of accepted losses. The position at which the group went on identifies a loss, because no other loss has the same one.</summary>
internal static class AcceptedLosses
{
    /// <summary>Compares <paramref name="own"/> with <paramref name="theirs"/>.</summary>
    public static Kinship Compare(IReadOnlyList<Loss> own, IReadOnlyList<Loss> theirs)
    {
        if (own.Count == theirs.Count && (own.Count == 0 || own[^1].At == theirs[^1].At))
            return Kinship.Same;        // the last loss identifies all before it
        return (KnowsAll(own, theirs), KnowsAll(theirs, own)) switch
        {
            (true, true) => Kinship.Same,
            (false, true) => Kinship.Behind,
            (true, false) => Kinship.Ahead,
            _ => Kinship.Parted,
        };
    }

    /// <summary>All losses of both histories, in order. Only the latest are kept.</summary>
    public static IReadOnlyList<Loss> Union(IReadOnlyList<Loss> one, IReadOnlyList<Loss> other)
        => [.. one.Concat(other).DistinctBy(loss => loss.At).OrderBy(loss => loss.At).TakeLast(ViewRecord.MaxLosses)];

    private static bool KnowsAll(IReadOnlyList<Loss> known, IReadOnlyList<Loss> losses)
    {
        foreach (var loss in losses)
        {
            var isForgotten = known.Count == ViewRecord.MaxLosses && loss.At < known[0].At;
            if (!isForgotten && !known.Any(k => k.At == loss.At))
                return false;
        }

        return true;
    }
}

/// <summary>Other replicas' reports of accepted losses that this replica's own log does not show.</summary>
/// <param name="Told">The losses of the group that went on without this replica. The replica joins that group again.</param>
/// <param name="Rivals">Losses that were accepted independently of its own ones. The replica serves nothing until an operator has chosen.</param>
/// <param name="Aside">The number of entries that were committed here and in no other log, and that the replica has put aside.</param>
internal sealed record LossRecord(IReadOnlyList<Loss> Told, IReadOnlyList<Loss> Rivals, long Aside)
{
    public static readonly LossRecord None = new([], [], 0);

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        Fields.WriteLosses(writer, Told);
        Fields.WriteLosses(writer, Rivals);
        writer.Int64(Aside);
        return writer.ToArray();
    }

    public static LossRecord Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        return new LossRecord(Fields.ReadLosses(ref reader), Fields.ReadLosses(ref reader), reader.Int64());
    }
}
