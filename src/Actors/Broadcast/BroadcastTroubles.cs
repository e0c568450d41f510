using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The lines that tell an operator why a participant cannot deliver, and what helps.</summary>
internal static class BroadcastTroubles
{
    public static string NotJoined(GroupId group, NodeId self) =>
        $"{self} hears nothing of broadcast group '{group}', because it is not a member: run 'actors join {self} --broadcast {group}'";

    public static string NotJoinedByItself(GroupId group, NodeId self, int members) => members < BroadcastSettings.MaxMembers
        ? $"{self} hears nothing of broadcast group '{group}' until it has joined, which it does by itself: "
            + "start the nodes that are down, with all-nodes for this group"
        : $"{self} hears nothing of broadcast group '{group}', which is full with {members} members: decommission the nodes that are "
            + "gone, or use a group with a total order";

    public static string Leaving(GroupId group, NodeId self) =>
        $"{self} leaves broadcast group '{group}' with the cluster: stop it when its decommission has ended";

    public static string OtherOrderer(GroupId group, NodeId other) =>
        $"broadcast group '{group}' has a log here, but not on {other}, so the two do not hear each other: give {other} the same settings";

    /// <summary>The advice for fixed members that differ from the nodes of the cluster. It fits code and HOCON.</summary>
    public static string ChangeMembers(BroadcastSettings group)
    {
        var spec = group.Spec;
        var needsNames = spec.IsByzantine || spec.IsPlumtree || spec.Reliability is Reliability.BestEffort;
        return needsNames
            ? $"change the members on all nodes (Members in AddBroadcast, or actors.broadcast.{group.Id}.members)"
            : $"roll out AllNodes = true in AddBroadcast (actors.broadcast.{group.Id}.all-nodes = on), or other members";
    }

    public static string NotBootstrapped(GroupId group, IEnumerable<NodeId> members) =>
        $"broadcast group '{group}' cannot deliver until it runs on all of {string.Join(", ", members)}";

    /// <summary>Null while a majority of the members counts and answers.</summary>
    /// <param name="counting">The members whose incarnation in the view has not ended.</param>
    /// <param name="silent">Those of them that are suspected.</param>
    public static string? OfMajority(
        BroadcastSettings group, IReadOnlyList<NodeId> members, IReadOnlyList<NodeId> counting, IReadOnlyList<NodeId> silent)
    {
        var majority = Quorum.Majority(members.Count);
        if (counting.Count - silent.Count >= majority)
            return null;
        var cannot = $"broadcast group '{group.Id}' cannot deliver";
        if (counting.Count >= majority)
            return $"{cannot} without a majority: start or reconnect {string.Join(", ", silent)}";
        var restarted = $"{cannot}, because {string.Join(", ", members.Except(counting))} have restarted";
        if (group.MayJoin is not null)
            return $"{restarted}: it continues when they have joined again";
        if (counting.Count == 0)
            return NotBootstrapped(group.Id, members);
        var lasting = group.Spec.IsTotal ? "ordered-by = log" : "views = agreed";
        return $"{restarted}: restart {string.Join(", ", counting)} too; a group with {lasting} survives restarts";
    }
}
