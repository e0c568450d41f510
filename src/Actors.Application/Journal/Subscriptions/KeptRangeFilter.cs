using Actors.Replication;
using Actors.Storage;

namespace Actors.Persistence;

/// <summary>Hides the events of each <see cref="KeptRange"/> from all readers but its holders, during one query.</summary>
/// <param name="reader">Null for a reader without a subscription.</param>
internal sealed class KeptRangeFilter(IStateReader state, List<Subscription> all, Subscription? reader)
{
    private readonly long _lastKept = all.Select(each => each.LastInRange).DefaultIfEmpty().Max();
    private readonly Dictionary<byte[], long> _removed = new(BytesComparer.Instance);
    private readonly Dictionary<byte[], KeptRange> _ranges = new(BytesComparer.Instance);

    /// <summary>The events of each id must come in their order.</summary>
    public bool Hides(ListedEvent listed)
    {
        var isCopy = !listed.Stored.IsEmpty;
        if (isCopy || listed.Place > _lastKept)
            return false;
        var id = listed.Id.ToArray();
        if (!_removed.TryGetValue(id, out var removed))
            _removed[id] = removed = IdRecord.Of(state, id)!.Value.Removed;
        if (listed.Number > removed)
            return false;
        if (reader is not { RangeBytes: > 0 })
            return true;
        if (!_ranges.TryGetValue(id, out var range) || range.Last < listed.Number)
            _ranges[id] = range = KeptRange.Of(state, listed);
        return !range.Holders.Contains(reader.Id);
    }
}
