namespace Actors.Persistence.Projections;

/// <summary>What waits in an <see cref="EventFeed"/> for its commit.</summary>
internal abstract class FeedEntry
{
    /// <summary>The offset of its slice when this entry and all before it are committed.</summary>
    public abstract SliceOffset Offset { get; }

    /// <summary>The index of its group in the journal.</summary>
    public int Group { get; init; }

    public abstract long Place { get; }
}

/// <summary>Moves the offset to the cut of a scan. The scan's last event cannot do that, because a resumed scan may find none.</summary>
internal sealed class ScanEnd(SliceOffset offset) : FeedEntry
{
    public override SliceOffset Offset => offset;

    public override long Place => offset.Places[Group];
}
