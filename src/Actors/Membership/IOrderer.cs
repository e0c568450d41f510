namespace Actors.Membership;

/// <summary>The result of a request to order entries.</summary>
internal enum OrderOutcome
{
    /// <summary>All entries have places.</summary>
    Ordered,

    /// <summary>The entries may or may not have places. Ask again: an entry that has a place keeps it.</summary>
    Unknown,

    /// <summary>No entry has a place or will get one.</summary>
    Refused,
}

/// <summary>Consecutive places of an order, given to consecutive entries of one incarnation of a node.</summary>
/// <param name="First">The place of the first entry. Places begin with 1.</param>
/// <param name="Node">The node that sent the entries.</param>
/// <param name="Incarnation">The incarnation of that node.</param>
/// <param name="FirstNumber">The number of the first entry in that incarnation.</param>
/// <param name="Entries">At least one entry.</param>
internal sealed record OrderedEntries(long First, NodeId Node, long Incarnation, long FirstNumber, IReadOnlyList<ReadOnlyMemory<byte>> Entries)
{
    /// <summary>The place of the last entry.</summary>
    public long Last => First + Entries.Count - 1;
}

/// <summary>A part of an order.</summary>
/// <param name="Forgotten">The places up to this one are not kept any more.</param>
/// <param name="Last">The last place that was given, as far as the answering replica knows.</param>
/// <param name="Entries">In order and without gaps.</param>
internal sealed record OrderPage(long Forgotten, long Last, IReadOnlyList<OrderedEntries> Entries)
{
    /// <summary>The places up to this one were deleted for their age or by an operator. No member may hand them out any more.</summary>
    public long Expired { get; init; }

    /// <summary>When the first of the entries was published, in milliseconds since 1970; 0 if that is not known.</summary>
    public long FirstTime { get; init; }
}

/// <summary>One order for the entries of several nodes. It is the same wherever it is read. Total-order broadcast needs this of a replicated log.</summary>
/// <remarks>Each callback is called once, on another thread. It must only pass on what it gets.</remarks>
internal interface IOrderer
{
    /// <summary>
    /// Gives <paramref name="entries"/> the next places, in their order. Each number of an incarnation gets only one place. Entries of an incarnation that is
    /// not the node's latest are refused.
    /// </summary>
    /// <param name="node">The node that sends the entries.</param>
    /// <param name="incarnation">The node's incarnation. A later one has a higher number.</param>
    /// <param name="first">The number of the first entry. All earlier ones must have places.</param>
    /// <param name="entries">At least one entry.</param>
    /// <param name="complete">Gets the outcome, and one line that explains it.</param>
    void Order(NodeId node, long incarnation, long first, IReadOnlyList<ReadOnlyMemory<byte>> entries, Action<OrderOutcome, string> complete);

    /// <summary>Reads one page of places after <paramref name="after"/>. Null when no replica answers. The answer may be older than an earlier one.</summary>
    void Read(long after, Action<OrderPage?> complete);

    /// <summary>Reads the last place. No place that was given before this call is later. Null when the group does not answer.</summary>
    void ReadEnd(Action<long?> complete);

    /// <summary>
    /// Calls <paramref name="listener"/> with each entry that gets a place from now on. The calls may stop without notice, so a caller that must not miss an
    /// entry also reads now and then, and follows again.
    /// </summary>
    /// <returns>Dispose it to end the calls.</returns>
    IDisposable Follow(Action<OrderedEntries> listener);
}
