using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;

namespace Actors.Clustering;

/// <summary>Whether a group can do without a node for good. The replicas are asked, because the root's records may be late.</summary>
/// <param name="Obstacle">Why not, in a few words; null when it can.</param>
/// <param name="Leader">The status of the leader, if one has answered.</param>
/// <param name="IsUnknown">True when no node that answers knows the group.</param>
internal sealed record Departure(string? Obstacle, ReplicaStatus? Leader = null, bool IsUnknown = false)
{
    /// <summary>The time in which all members usually hear of a commit.</summary>
    private static readonly TimeSpan CommitPause = TimeSpan.FromMilliseconds(300);

    /// <summary>It can when it has all its copies without the node, and each of them knows that the removal is committed.</summary>
    public static async Task<Departure> CheckAsync(GroupHandle group, PlaceRecord record, NodeId node)
    {
        var replicas = await group.StatusAsync(Placer.StatusTimeout).ConfigureAwait(false);
        var hadNode = record.Nodes.Contains(node) || record.Left.Contains(node) || replicas.Any(replica => replica.Nodes.Contains(node));
        if (!hadNode || replicas.Count == 0)
            return new Departure(record.Nodes.Contains(node) ? "no running node has it in its settings" : null, null, replicas.Count == 0);
        if (ReplicaStatus.LeaderIn(replicas) is not { } leader)
            return new Departure("it has no leader: see 'actors status'");
        if (leader.Nodes.Contains(node))
            return new Departure(
                leader.Learners is [var next, ..] ? $"{next} fetches a copy" : $"it is on {string.Join(", ", leader.Nodes)}");
        if (leader.Members.Count < record.LeastCopies)
            return new Departure($"it has {leader.Members.Count} of {record.LeastCopies} copies");
        if (Unaware(replicas).Count > 0)
        {
            await Task.Delay(CommitPause, group.Time).ConfigureAwait(false);
            replicas = await group.StatusAsync(Placer.StatusTimeout).ConfigureAwait(false);
        }

        return new Departure(Unaware(replicas) is [_, ..] late ? $"{string.Join(", ", late)} must still confirm the move" : null, leader);

        List<NodeId> Unaware(IReadOnlyList<ReplicaStatus> answers) =>
        [
            .. leader.Members.Except(
                answers.Where(each => each.Epoch == leader.Epoch && each.CommitIndex >= leader.LastIndex).Select(each => each.Node)),
        ];
    }
}
