using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The root's record that the program of a node lacks a group or keyspace. That node writes it.</summary>
/// <param name="Run">The start of the node. The record ends with the next one, because that may be a rollback.</param>
/// <param name="Bytes">About how much of the node's disk the data takes.</param>
internal sealed record Absence(string Name, bool IsKeyspace, NodeCard Run, long Bytes, int Generation = 1)
{
    private const string Prefix = "absent/";

    private string Key => $"{Prefix}{Definition.KindOf(IsKeyspace)}/{Name}/{Run.Name}";

    /// <summary>The records from the last registered start of each node.</summary>
    public static IEnumerable<Absence> In(RootCopy copy) =>
        from row in copy.Rows.Values
        where row.Key.StartsWith(Prefix, StringComparison.Ordinal) && row.Value.Length > 0
        let absence = RootFields.Decode(row.Value, Read)
        where copy.IsLastStart(absence.Run)
        select absence;

    public static Absence Read(ref ByteReader r) =>
        new(r.Text(), r.Bool(), RootFields.Decode(r.Block(), NodeCard.Read), r.Int64(), r.Int32());

    /// <summary>The row that takes this record back.</summary>
    public RootRow ToTombstone() => new(Key, []);

    public RootRow ToRow() => new(Key, RootFields.Encode(w =>
    {
        w.Text(Name);
        w.Bool(IsKeyspace);
        w.Part(Run, card => card.Write(w));
        w.Int64(Bytes);
        w.Int32(Generation);
    }));
}
