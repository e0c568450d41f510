using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The lines that tell an operator why a participant cannot deliver, and what helps.</summary>
internal static class BroadcastTroubles
{
    public static string NotJoined(GroupId group, NodeId self) =>
        $"{self} hears nothing of broadcast group '{group}', because it is not a member: run 'actors join {self} --broadcast {group}'";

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
