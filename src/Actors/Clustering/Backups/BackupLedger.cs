using Actors.Backups;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The root's record of which backups this cluster has made. A twin has the same id, because it began on cloned disks.</summary>
/// <remarks>
/// A process belongs to only one of the twins. So the last serial of each process stands for all its earlier backups, in any target.
/// </remarks>
/// <param name="Writers">The last serial of each process, oldest first.</param>
/// <param name="Forgotten">The highest number that has left <paramref name="Writers"/>. Backups up to it count as recorded.</param>
/// <param name="Twin">See <see cref="BackupStatus.Twin"/>.</param>
internal sealed record BackupLedger(IReadOnlyList<BackupSerial> Writers, long Forgotten = 0, string Twin = "")
{
    public const string Key = "backup-ledger";

    public const string IncrementsKey = "increment-ledger";

    /// <summary>So many fill half of a message of the root.</summary>
    public const int MostWriters = 1000;

    public long Count => Writers is [.., var last] ? last.Number : 0;

    public static BackupLedger In(RootCopy copy, string key = Key) =>
        copy.Rows.TryGetValue(key, out var row) ? RootFields.Decode(row.Value, Read) : new([]);

    public static bool HasRecorded(RootCopy copy, string id)
    {
        if (BackupSerial.In(id) is { } serial)
            return In(copy, BackupSerial.IsOfIncrement(id) ? IncrementsKey : Key).Has(serial);
        var adopted = BackupRecord.In(copy).AdoptedThrough;
        return adopted is "" || string.CompareOrdinal(id, adopted) <= 0;
    }

    public BackupSerial NextOf(int writer) => new(writer, Count + 1);

    public bool Has(BackupSerial serial) =>
        serial.Number <= Forgotten || Writers.Any(last => last.Writer == serial.Writer && last.Number >= serial.Number);

    public BackupLedger With(BackupSerial serial)
    {
        BackupSerial[] all = [.. Writers.Where(last => last.Writer != serial.Writer), serial];
        return all.Length > MostWriters ? this with { Writers = all[1..], Forgotten = all[0].Number } : this with { Writers = all };
    }

    public RootRow ToRow(string key = Key) => new(key, RootFields.Encode(w =>
    {
        w.List(Writers, last =>
        {
            w.Int32(last.Writer);
            w.Int64(last.Number);
        });
        w.Int64(Forgotten);
        w.Text(Twin[..Math.Min(Twin.Length, 1024)]);
    }));

    private static BackupLedger Read(ref ByteReader r) =>
        new(r.List((ref each) => new BackupSerial(each.Int32(), each.Int64())), r.Int64(), r.Text());
}
