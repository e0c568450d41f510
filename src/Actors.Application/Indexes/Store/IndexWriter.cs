using System.Text;
using Actors.Replication;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>Changes the entries, totals and marks of indexes during one command. Call <see cref="End"/> last.</summary>
internal sealed class IndexWriter(ApplyContext context)
{
    private readonly HashSet<int> _topics = [];

    public IndexCatalog Catalog { get; } = IndexCatalog.In(context.State);

    public Total TotalOf(IndexState index, ReadOnlySpan<byte> prefix) =>
        Total.In(context.State.Get([.. IndexKeys.Totals(index.Number), .. prefix]));

    /// <summary>The catalog is saved, and the listeners of the topic wake.</summary>
    public void NoteChange(int topic) => _topics.Add(topic);

    /// <summary>Stores what a writer or the builder has made of an entity's state.</summary>
    public void Store(IndexState index, RowList list, RowSet made)
    {
        if (made.State is RowsState.Failed)
        {
            Mark(index, list, RowsState.Failed, made.Failure);
            return;
        }

        Replace(index, list, made.Rows);
        Mark(index, list, made.State);
        if (list.Find(index)!.Code != made.Code)
            list.Change(index).Code = made.Code;
        if (made.Code == index.Code || index.HasOtherCode)
            return;
        index.HasOtherCode = true;
        NoteChange(IndexKeys.BuildTopic);
    }

    /// <summary>Writes only the entries that differ.</summary>
    public void Replace(IndexState index, RowList list, List<EncodedRow> rows)
    {
        var listed = rows.ConvertAll(row => row.Listed());
        if (list.Find(index)?.HasSameRowsAs(listed) is true)
            return;
        var set = list.Change(index);
        var id = index.Definition.IdIn(list.Space.Id);
        var entries = IndexKeys.Entries(index.Number);
        var old = new Dictionary<byte[], EncodedRow>(set.Rows.Count, BytesComparer.Instance);
        for (var i = 0; i < set.Rows.Count; i++)
            old[[.. entries, .. PositionOf(set.Rows, i, id)]] = set.Rows[i];
        for (var i = 0; i < rows.Count; i++)
        {
            byte[] key = [.. entries, .. PositionOf(rows, i, id)];
            if (!old.Remove(key, out var before))
            {
                context.State.Add(key, EntryOf(rows[i]));
                Count(index, rows[i], new Total(Rows: 1, rows[i].Amount));
            }
            else if (!before.IsSameAs(listed[i]))
            {
                context.State.Put(key, EntryOf(rows[i]));
                Count(index, rows[i], new Total(Rows: 0, (Int128)rows[i].Amount - before.Amount));
            }
        }

        foreach (var (key, gone) in old)
        {
            context.State.Delete(key);
            Count(index, gone, new Total(Rows: -1, -(Int128)gone.Amount));
            if (gone.IsUnique && index.Definition.UsesClaims)
                PlanReview(Claim.Of(index.Definition, gone.Key, list.Space.Id.ToArray()));
        }

        set.Rows = listed;
    }

    /// <summary>An entity that an operator has left out stays so until it has rows again.</summary>
    public void Mark(IndexState index, RowList list, RowsState state, string failure = "")
    {
        var before = list.Find(index)?.State;
        var staysLeftOut = before is RowsState.LeftOut && state is RowsState.Stale or RowsState.Failed;
        if (before == state || staysLeftOut)
            return;
        list.Change(index).State = state;
        if (IsListed(before))
        {
            context.State.Delete([.. IndexKeys.Marks(index.Number, before!.Value), .. list.Space.Id]);
            index.Count(before.Value, -1);
            NoteChange(IndexKeys.BuildTopic);
        }

        if (IsListed(state))
        {
            context.State.Add([.. IndexKeys.Marks(index.Number, state), .. list.Space.Id], Encoding.UTF8.GetBytes(failure));
            index.Count(state, 1);
            NoteChange(IndexKeys.BuildTopic);
        }

        static bool IsListed(RowsState? state) => state is RowsState.Stale or RowsState.Failed or RowsState.LeftOut;
    }

    /// <summary>The sweeper will remove the claim unless its owner holds the key.</summary>
    public void PlanReview(Claim claim)
    {
        context.State.Put(claim.ReviewKey(context.Index), []);
        NoteChange(IndexKeys.SweepTopic);
    }

    public void End()
    {
        if (_topics.Count == 0)
            return;
        Catalog.Save(context.State);
        context.Publish(IndexKeys.Catalog, Topics.Encode(_topics));
    }

    private static byte[] PositionOf(List<EncodedRow> rows, int at, ReadOnlySpan<byte> id)
    {
        var first = at;
        while (first > 0 && rows[first - 1].Key.SequenceEqual(rows[at].Key))
            first--;
        return IndexKeys.Position(rows[at].Key, id, repetition: at - first);
    }

    private static byte[] EntryOf(EncodedRow row)
    {
        var entry = new ByteWriter(sizeof(long) + row.Value.Length);
        entry.Int64(row.Amount);
        entry.Raw(row.Value.Span);
        return entry.ToArray();
    }

    private void Count(IndexState index, EncodedRow row, Total change)
    {
        NoteChange(IndexKeys.TopicOf(index.Definition.Id, firstPart: []));
        NoteChange(IndexKeys.TopicOf(index.Definition.Id, row.Key.AsSpan(0, row.FirstPart)));
        if (change == default)
            return;
        index.Total += change;
        foreach (var length in row.Counted)
        {
            byte[] key = [.. IndexKeys.Totals(index.Number), .. row.Key.AsSpan(0, length)];
            var before = Total.In(context.State.Get(key));
            var after = before + change;
            if (row.IsUnique && length == row.Key.Length && !index.Definition.UsesClaims)
                index.Duplicates += Math.Max(0, after.Rows - 1) - Math.Max(0, before.Rows - 1);
            var bytes = new ByteWriter(3 * sizeof(long));
            after.Write(bytes);
            if (after.Rows == 0)
                context.State.Delete(key);
            else if (before.Rows == 0)
                context.State.Add(key, bytes.ToArray());
            else
                context.State.Put(key, bytes.ToArray());
        }
    }
}
