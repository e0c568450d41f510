using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>Deletes this node's copies of groups that have moved away.</summary>
/// <remarks>A copy stays when an operator has taken the node from a group with named members, or when it left before the root.</remarks>
internal sealed class MovedCopies(IGroupHost self, LocalRoot local, IStore store)
{
    public Task DeleteAsync()
    {
        var copy = local.Copy;
        return !copy.Cluster.IsSettled ? Task.CompletedTask : Task.WhenAll(
            from note in local.Replicas.Values
            where note is { Role: ReplicaRole.Outside, Last.Index: > 0, Settings.IsLossy: false }
            let record = copy.Group(note.Settings.Id)
            where record is not null && HasLeft(record) && (record.Placing is not Placing.Members || copy.IsLeaving(self.Id))
            select DeleteAsync(record with { Left = [self.Id] }, note.Last));
    }

    // A node may join and leave before a leader has reported it. If the root has begun the group, no copy is older than the root.
    private bool HasLeft(PlaceRecord record) =>
        record.Left.Contains(self.Id) || (record.Origin is GroupOrigin.Begun && !record.Nodes.Contains(self.Id));

    private async Task DeleteAsync(PlaceRecord record, LogPosition last)
    {
        if (MembershipOf(new GroupKeys(record.Group)) is not { } membership)
            return;
        var departure = await Departure.CheckAsync(self.ClientOf(record.Group), record, self.Id).ConfigureAwait(false);

        // A copy from before an accepted loss may have the only record of the lost writes.
        if (departure is { Obstacle: null, Leader: { } leader } && leader.Losses.All(loss => loss.At.Epoch <= last.Epoch))
        {
            var order = new DeleteCopy(record.Group, membership, new LogPosition(leader.LastEpoch, leader.LastIndex));
            self.Replicas.Tell(order, ActorRefs.NoSender);
        }
    }

    private byte[]? MembershipOf(GroupKeys keys)
    {
        try
        {
            return store.Get(Table.Meta, keys.Genesis) is null ? null : store.Get(Table.Meta, keys.Membership);
        }
        catch (StoreFailedException)
        {
            return null;
        }
    }
}
