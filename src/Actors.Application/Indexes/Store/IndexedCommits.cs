using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>Keeps the indexes in step with the commits of one command. Each change of a history stores its rows, or marks them.</summary>
internal sealed class IndexedCommits(ApplyContext context)
{
    private readonly IndexWriter _writer = new(context);

    /// <summary>An ordinary actor or an operator has changed the history of an id.</summary>
    public static void OnHistoryChanged(ApplyContext context, ReadOnlySpan<byte> id)
    {
        var commits = new IndexedCommits(context);
        commits.MarkStale(id);
        commits.End();
    }

    /// <summary>A restore has erased an entity again, without a commit.</summary>
    public static void OnErased(ApplyContext context, EntitySpace space)
    {
        var commits = new IndexedCommits(context);
        var catalog = commits._writer.Catalog;
        if (catalog.LastNumber == 0)
            return;
        var list = new RowList(space, catalog);
        foreach (var index in catalog.All.Where(index => list.Find(index) is { State: not RowsState.Foreign }))
            commits.Clear(index, list);
        list.Save();
        EntityHead.In(space).Advance(space);
        commits.End();
    }

    /// <summary>Null for a commit that no index can concern.</summary>
    public RowList? ListOf(EntityCommit commit, EntitySpace space, bool isNew)
    {
        if (commit.Indexes.Count > 0 && context.State.Level < JournalMachine.TenthLevel)
            throw new MalformedException("the commit of an entity has rows of indexes below their level");
        var catalog = _writer.Catalog;
        var mayHaveOldKeys = commit.Erasure > 0 && catalog.LastNumber > 0;
        var isIndexed = commit.Indexes.Count > 0 || catalog.All.Exists(index => index.Definition.Owner.Type == commit.Head.Type);
        return isIndexed || mayHaveOldKeys ? new RowList(space, catalog, isNew) : null;
    }

    /// <summary>Why the commit cannot be stored, with the id of that index.</summary>
    public (CommitResult Result, long Index) Check(EntityCommit commit, RowList list)
    {
        foreach (var made in commit.Indexes)
        {
            var result = _writer.Catalog.Find(made.Index) is { } index ? CheckKeys(index, made, list.Find(index)) : CommitResult.Undeclared;
            if (result is not CommitResult.Stored)
                return (result, made.Index);
        }

        return (CommitResult.Stored, Index: 0);
    }

    /// <param name="highest">The entity's last event after the commit.</param>
    public void Store(EntityCommit commit, RowList list, long highest)
    {
        foreach (var index in _writer.Catalog.All)
        {
            if (index.Definition.Owner.Type != commit.Head.Type || index.Definition.IdIn(list.Space.Id).IsEmpty)
                continue;
            var made = commit.Indexes.Find(each => each.Index == index.Definition.Id);
            if (commit.Erasure > 0 && made?.State is not RowsState.Current)
                Clear(index, list);
            if (made is not null)
                _writer.Store(index, list, made);
            else if (!commit.Events.IsEmpty && highest > commit.Erasure)
                _writer.Mark(index, list, RowsState.Stale);
        }

        list.Save();
    }

    /// <summary>The new version keeps a running entity and the builder from storing rows of the old history.</summary>
    public void MarkStale(ReadOnlySpan<byte> id)
    {
        RowList? list = null;
        foreach (var index in _writer.Catalog.All)
        {
            if (index.Definition.IdIn(id).IsEmpty || IdRecord.Of(context.State, id) is not { } record)
                continue;
            list ??= new RowList(EntitySpace.Of(context, id), _writer.Catalog);
            var head = EntityHead.In(list.Space);
            var isOfOtherClass = head.Type.Length > 0 && head.Type != index.Definition.Owner.Type;
            if (isOfOtherClass || list.Find(index)?.State is RowsState.Foreign)
                continue;
            head.Advance(list.Space);
            if (record.Deleted == record.Highest)
                _writer.Replace(index, list, rows: []);
            _writer.Mark(index, list, RowsState.Stale);
        }

        list?.Save();
    }

    public void End() => _writer.End();

    private void Clear(IndexState index, RowList list)
    {
        _writer.Replace(index, list, rows: []);
        _writer.Mark(index, list, RowsState.Current);       // the text of a failure may quote the state
    }

    private CommitResult CheckKeys(IndexState index, RowSet made, RowSet? listed)
    {
        if (index.Definition.UsesClaims)
            return Claims.AreEnough(index, made, listed) ? CommitResult.Stored : CommitResult.Unclaimed;
        foreach (var row in made.Rows)
        {
            if (!row.IsGained)
                continue;
            if (!index.HasAllKeys)
                return CommitResult.Incomplete;
            var ownRows = listed?.Has(row.Key) is true ? 1 : 0;
            if (_writer.TotalOf(index, row.Key).Rows > ownRows)
                return CommitResult.Taken;
        }

        return CommitResult.Stored;
    }
}
