using System.Threading.Channels;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

// The watches of this node. Each of them gets its changes or ends: none may stay open and silent.
internal sealed partial class ReplicationNode
{
    private readonly Dictionary<GroupId, HashSet<ChannelWriter<GroupEvent>>> _watches = [];     // those that were sent to a replica

    private void OnForReplica(ForReplica m)
    {
        var client = ClientOf(m.Group);
        var replica = _replicas.GetValueOrDefault(m.Group);

        // A replica that only asks whether this node belongs to the group gets no changes, and may ask for a long time.
        if (replica is null or Nobody || _ending.Contains(m.Group)
            || (m.Message is Subscribe or AskRevision && _elsewhere.Contains(m.Group)))
        {
            client.Tell(m.Message);     // the client finds a replica on another node
            return;
        }

        replica.Tell(m.Message);
        if (m.Message is Subscribe watch)
            (_watches.GetValueOrDefault(m.Group) ?? (_watches[m.Group] = [])).Add(watch.Writer);
        else if (m.Message is Unsubscribe end && _watches.GetValueOrDefault(m.Group)?.Remove(end.Writer) is not true)
            client.Tell(end);
    }

    /// <summary>Ends the watches of a stopped replica, unless its next run takes them over. The replica may never have seen some.</summary>
    private void EndWatches(GroupId group)
    {
        if (!_watches.Remove(group, out var watches))
            return;
        watches.ExceptWith(_kept.GetValueOrDefault(group, []).OfType<Subscribe>().Select(watch => watch.Writer));
        foreach (var watch in watches)
            watch.TryComplete();
    }
}
