using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>The indexes of one group, in one row. So a journal without indexes pays one read for each command.</summary>
internal sealed class IndexCatalog
{
    private enum Field
    {
        LastNumber = 1,
        Index = 2,
    }

    public List<IndexState> All { get; } = [];

    /// <summary>0 in a group that has never had an index. No number is used again.</summary>
    public int LastNumber { get; set; }

    public static IndexCatalog In(IStateReader state) => Decode(state.Get(IndexKeys.Catalog));

    public static IndexCatalog Decode(ReadOnlyMemory<byte> bytes)
    {
        var catalog = new IndexCatalog();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.LastNumber: catalog.LastNumber = (int)field.Int64(); break;
                case Field.Index: catalog.All.Add(IndexState.Decode(field.Bytes())); break;
            }
        }

        return catalog;
    }

    /// <summary>The group alone has gone back in time. So it may lack claims, or hold keys whose claims are gone.</summary>
    public static void DistrustClaims(IStateSpace state)
    {
        var catalog = In(state);
        var unique = catalog.All.FindAll(index => index.Definition.UsesClaims);
        unique.ForEach(index => index.MayLackClaims = true);
        if (unique.Count > 0)
            catalog.Save(state);
    }

    public IndexState? Find(long id)
    {
        foreach (var index in All)
        {
            if (index.Definition.Id == id)
                return index;
        }

        return null;
    }

    public void Save(IStateSpace state) => state.Put(IndexKeys.Catalog, FieldWriter.Encode(fields =>
    {
        fields.Int64((int)Field.LastNumber, LastNumber);
        All.ForEach(index => fields.Bytes((int)Field.Index, index.Encode()));
    }));
}
