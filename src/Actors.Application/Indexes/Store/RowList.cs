using Actors.Persistence.EntityStore;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>The keys of one entity in all indexes. They lead to the rows that a write replaces, or an erasure removes.</summary>
internal sealed class RowList
{
    private readonly List<RowSet> _sets = [];
    private bool _isStored;
    private bool _isChanged;

    /// <summary>Leaves out the rows of indexes that are gone.</summary>
    /// <param name="isNew">True saves the read, for an entity with neither a head nor an event.</param>
    public RowList(EntitySpace space, IndexCatalog catalog, bool isNew = false)
    {
        Space = space;
        var row = isNew ? null : space.Get(IndexKeys.List);
        _isStored = row is not null;
        for (var reader = new ByteReader(row); reader.Remaining > 0;)
        {
            var set = RowSet.Decode(reader.Block());
            if (catalog.All.Exists(index => index.Number == set.Index))
                _sets.Add(set);
            else
                _isChanged = true;
        }
    }

    public EntitySpace Space { get; }

    /// <summary>Null for an entity that the index has not met yet.</summary>
    public RowSet? Find(IndexState index) => _sets.Find(set => set.Index == index.Number);

    /// <summary>The entity's rows, for a change.</summary>
    public RowSet Change(IndexState index)
    {
        _isChanged = true;
        if (Find(index) is { } known)
            return known;
        _sets.Add(new RowSet { Index = index.Number });
        return _sets[^1];
    }

    public void Save()
    {
        if (!_isChanged)
            return;
        var row = new ByteWriter();
        _sets.ForEach(set => row.Block(set.Encode().Span));
        if (row.Length == 0)
            Space.Delete(IndexKeys.List);
        else if (_isStored)
            Space.Put(IndexKeys.List, row.ToArray());
        else
            Space.Add(IndexKeys.List, row.ToArray());
        _isStored = row.Length > 0;
    }
}
