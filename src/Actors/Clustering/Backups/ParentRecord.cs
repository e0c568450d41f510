using Actors.Backups;

namespace Actors.Clustering;

/// <summary>The root's record of the point from which the whole cluster was restored. Each manifest repeats it.</summary>
internal static class ParentRecord
{
    private const string Key = "backup-parent";

    public static TimelineParent? In(RootCopy copy) => copy.Rows.TryGetValue(Key, out var row)
        ? RootFields.Decode(row.Value, (ref r) => new TimelineParent(r.Text(), r.Text(), r.Text()))
        : null;

    public static RootRow RowOf(TimelineParent parent) => new(Key, RootFields.Encode(w =>
    {
        w.Text(parent.ClusterId);
        w.Text(parent.Point);
        w.Text(parent.LastPoint);
    }));
}
