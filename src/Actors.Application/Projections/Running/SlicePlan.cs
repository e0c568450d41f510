using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence.Projections;

/// <summary>What the group <c>projections</c> says about a turn's events: where they begin, and which are skipped or replayed.</summary>
internal sealed class SlicePlan(ProjectionParts parts, ProjectionRecord? record, ProjectionHistory history)
{
    private readonly HashSet<EventId> _skips = [.. history.Skips];

    /// <summary>The shape of the offsets that a rebuild is about to remove.</summary>
    public ProjectionShape? EarlierShape => record?.EarlierShape;

    public bool FollowsMove => record is { FollowsMove: true };

    public static async Task<SlicePlan> ReadAsync(ProjectionParts parts, Turn turn)
    {
        if (turn.Generation == 0)
            return new SlicePlan(parts, null, ProjectionHistory.None);
        var reply = await parts.AskAsync(new ControlRequest.LookWithHistory(parts.Name)).ConfigureAwait(false);
        return new SlicePlan(parts, reply.Record, reply.History!);
    }

    /// <summary>Where a slice with this stored offset continues.</summary>
    public SliceOffset StartAfter(string offset, JournalGroups journal)
    {
        if (offset.Length == 0 && (parts.Settings.StartFrom is StartFrom.Now || FollowsMove))
        {
            offset = record?.Start
                ?? throw new OperationFailedException(Outcome.Unavailable, $"StartFrom.Now waits until all nodes run {VersionNames.Own}");
        }

        return offset.Length == 0 ? new SliceOffset(new long[journal.Count]) : SliceOffset.Parse(offset);
    }

    /// <summary>True when an earlier turn of this generation has read the journal. Only such a turn reports a lag.</summary>
    public bool HasRead(int slice) => record?.Slices.ElementAtOrDefault(slice)?.Report is { Lag.Ticks: >= 0 };

    /// <summary>The place up to which an operator has accepted gaps in a group; null if none was accepted.</summary>
    public long? AcceptedIn(int group) =>
        GapStop.AcceptedIn(history).Max(offset => (long?)SliceOffset.Parse(offset).Places.ElementAtOrDefault(group));

    public bool Skips(PendingEvent pending) => _skips.Count > 0 && _skips.Contains(pending.Id);

    /// <summary>True when the rebuild leaves out the messages and effects of this event.</summary>
    public bool Replays(StoredEvent stored, int group)
    {
        if (record is not { LeavesOutMessages: true })
            return false;
        foreach (var (shape, slice, places) in history.Projected)
        {
            var wasReached = group < places.Length && stored.Place <= places[group];
            if (wasReached && new IdSlice(slice, shape.Slices).Contains(stored.Id) && parts.Source.WasIn(shape.Source, stored.Event.Tags))
                return true;
        }

        return false;
    }

    /// <summary>The known ranges together with new ones. A rebuild may have begun before an earlier one had caught up.</summary>
    public List<ProjectedRange> ProjectedWith(IEnumerable<ProjectedRange> ranges) =>
    [
        .. from range in ranges.Concat(history.Projected)
           group range.Places by (range.Shape, range.Slice, Groups: range.Places.Length) into same
           let highest = Enumerable.Range(0, same.Key.Groups).Select(index => same.Max(places => places[index]))
           select new ProjectedRange(same.Key.Shape, same.Key.Slice, [.. highest]),
    ];
}
