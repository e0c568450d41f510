namespace Actors.Clustering;

/// <summary>The record that a census has ended without the answer of a dead node: see <see cref="RootCopy.HasGap"/>.</summary>
/// <param name="Keyspaces">Those that the nodes knew then. The dead node had no shard of a later one.</param>
internal sealed record CensusGap(IReadOnlyList<string> Keyspaces)
{
    private const string Key = "gap";

    /// <summary>Null when all nodes have answered each census.</summary>
    public static CensusGap? In(RootCopy copy) =>
        copy.Rows.TryGetValue(Key, out var row) ? new CensusGap(RootFields.Decode(row.Value, RootFields.Texts)) : null;

    /// <summary>The row for a census that ends now.</summary>
    public static RootRow RowFor(RootCopy copy)
    {
        var known = copy.Nodes.Values.SelectMany(node => node.Card.Keyspaces).Select(keyspace => keyspace.Name);
        var keyspaces = known.Union(In(copy)?.Keyspaces ?? []).ToList();
        return new RootRow(Key, RootFields.Encode(w => w.List(keyspaces, w.Text)));
    }
}
