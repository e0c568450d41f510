using System.Text.Json;

namespace Actors.Persistence;

internal sealed record IndexList(IReadOnlyList<IndexDocument> Indexes);

/// <summary>One index in all groups of its journal.</summary>
/// <param name="Entity">The name of its entities.</param>
/// <param name="State">One of ready, refreshing, building, stale and failed. One that this node lacks is elsewhere or unused.</param>
/// <param name="Keys">The members of its key; empty when this node lacks the index.</param>
internal sealed record IndexDocument(string Name, string Entity, string State, bool Unique, IReadOnlyList<string> Keys, long Rows)
{
    /// <summary>The ids that the build or the refresh has passed.</summary>
    public long Walked { get; init; }

    /// <summary>The ids of all types in the journal. No walk passes more.</summary>
    public long Ids { get; init; }

    public long Stale { get; init; }

    public long Failed { get; init; }

    public long LeftOut { get; init; }

    /// <summary>The first of those entities, and of those that repeat a unique key.</summary>
    public IReadOnlyList<IndexFinding> Findings { get; init; } = [];
}

/// <param name="Id">The id of an entity.</param>
internal sealed record IndexFinding(string Id, string Problem);

/// <param name="ContinueWith">Null after the last page.</param>
internal sealed record IndexRowList(IReadOnlyList<IndexRowEntry> Rows, string? ContinueWith);

internal sealed record IndexRowEntry(string Id, JsonElement Row);

/// <param name="Sum">A text, because it may have more digits than a number of JSON keeps.</param>
internal sealed record IndexTotalDocument(long Count, string? Sum);

/// <param name="Checked">The number of entities that this page has compared.</param>
/// <param name="ContinueWith">Null after the last page.</param>
internal sealed record IndexCheck(long Checked, IReadOnlyList<IndexFinding> Differences, string? ContinueWith);
