using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>Makes a map from what the groups own. It is needed after a loss of the stored map's latest changes.</summary>
internal static class RecoveredMap
{
    /// <param name="map">The latest map that is known.</param>
    /// <param name="groups">What each of its groups owns, and the group's revision.</param>
    /// <exception cref="OperationFailedException">Some places belong to a group that the map does not know.</exception>
    public static ShardMap From(ShardMap map, IReadOnlyDictionary<GroupId, (RangeOwner Owner, long Index)> groups)
    {
        var version = 1 + groups.Values.Select(group => Math.Max(group.Owner.Decided, group.Owner.Move?.Number ?? 0)).Append(map.Version).Max();
        var ranges = groups.Values.SelectMany(group => (IEnumerable<PlaceRange?>)[group.Owner.Own, group.Owner.Move?.Range]).OfType<PlaceRange>().ToList();
        var shards = new List<Shard>();
        foreach (var from in ranges.SelectMany(range => (IEnumerable<byte[]?>)[range.From, range.To]).OfType<byte[]>().Append([]).Distinct(BytesComparer.Instance).Order(BytesComparer.Instance))
        {
            var holder = HolderOf(from, groups) ?? throw new OperationFailedException(Outcome.Failed,
                $"the range from {(from.Length > 0 ? Convert.ToHexString(from) : "0")} on belongs to a shard that the map does not know, "
                + "because the group that holds the map has lost its latest entries");
            if (shards.Count == 0 || shards[^1].Group != holder)
                shards.Add(map.Groups.First(shard => shard.Group == holder) with { From = from });
        }

        return map with
        {
            Version = version,
            Shards = [.. shards.Select(Restarted)],
            Spares = [.. map.Groups.Where(group => !shards.Exists(shard => shard.Group == group.Group)).Select(group => Restarted(group with { From = [] }))],
            Moves = [],
            Forgotten = version,
        };

        // Watches begin again, because nobody knows which ranges have moved.
        Shard Restarted(Shard shard) => shard with { Forgotten = (groups[shard.Group].Index, groups[shard.Group].Index) };
    }

    /// <summary>The group that owns a place. A source that was not told of the latest decision still counts the place as its own, but its decision is an earlier one.</summary>
    private static GroupId? HolderOf(byte[] place, IReadOnlyDictionary<GroupId, (RangeOwner Owner, long Index)> groups)
    {
        var owners = groups.Where(group => group.Value.Owner.Own?.Contains(place) is true).ToList();
        if (owners.Count > 0)
            return owners.MaxBy(group => group.Value.Owner.Decided).Key;
        // The source has given the place away, and the target was not told yet. It has the complete copy.
        var targets = groups.Where(group => group.Value.Owner.Move is { IsIncoming: true, IsClosed: true } move && move.Range.Contains(place)).ToList();
        return targets.Count > 0 ? targets.MaxBy(group => group.Value.Owner.Move!.Number).Key : null;
    }
}
