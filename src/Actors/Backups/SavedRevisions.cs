namespace Actors.Backups;

/// <summary>Says which writes a backup has. The revisions of one place only grow, also when it moves to another shard.</summary>
/// <param name="History">Names the group or keyspace with its accepted losses. Revisions compare only within one history.</param>
/// <param name="Places">Where each shard began. A group has one place, which is empty.</param>
/// <param name="Revisions">For each place, the revision of its shard at the cut; 0 for a shard that is left out.</param>
internal sealed record SavedRevisions(string History, SavedBoundaries Places, IReadOnlyList<long> Revisions);
