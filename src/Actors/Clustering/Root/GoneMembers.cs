using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>Finds groups that cannot begin, because their settings name nodes that have left the cluster.</summary>
internal static class GoneMembers
{
    /// <summary>A user's group begins on the members that are left, if they are enough. One of the cluster's own needs all.</summary>
    public static bool Prevent(GroupSettings group, RootCopy copy) =>
        group.Placing is Placing.Members && copy.Group(group.Id) is null && group.InitialMembers.Count(copy.IsGone) is > 0 and var gone
        && (ReservedGroups.Contains(group.Id) || group.InitialMembers.Count - gone < (group.IsLossy ? 1 : group.MinInView));

    /// <summary>What helps a group for which <see cref="Prevent"/> is true.</summary>
    public static string AdviceFor(GroupSettings group, RootCopy copy) => Advice(
        group.InitialMembers,
        copy,
        group.Id == GroupSettings.Directory ? "actors.directory.members"
        : ReservedGroups.Contains(group.Id) ? "the members of its broadcast group"
        : $"actors.groups.{group.Id.Name}.members");

    /// <summary>Null unless a fixed member is gone.</summary>
    public static Trouble? TroubleOf(BroadcastSettings group, RootCopy copy) => group.HasFixedMembers && group.Members.Any(copy.IsGone)
        ? new Trouble(group.Id, TroubleKind.NotBegun, $"broadcast group {group.Id} "
            + $"{Gone(group.Members, copy)}: {BroadcastTroubles.ChangeMembers(group)}")
        : null;

    private static string Advice(IEnumerable<NodeId> members, RootCopy copy, string setting) =>
        $"{Gone(members, copy)}: name present nodes in {setting}";

    private static string Gone(IEnumerable<NodeId> members, RootCopy copy) =>
        $"has members that have left the cluster ({string.Join(", ", members.Where(copy.IsGone))})";
}
