using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>What a leader knows about the volume of a member.</summary>
internal readonly record struct MemberSpace(MemberId Id, bool IsFull, bool IsExhausted, bool CanAcknowledge)
{
    public bool HasRoom => CanAcknowledge && !IsFull;
}

/// <summary>Decides whether a group with full disks still takes data.</summary>
/// <remarks>
/// A member is left out only when it is exhausted while enough others are not even full. So equal volumes that fill together all stay in
/// the view, and all get the deletions that free them.
/// </remarks>
internal static class SpaceRule
{
    public static readonly StoredRefusal Refusal = new("no disk space for more data on ", TextPosition.Anywhere);

    /// <summary>The cluster's own groups use the reserve, and a lossy group stores no data.</summary>
    public static bool IsExempt(GroupSettings settings) =>
        settings.IsLossy || GroupDescriptor.FromName(settings.Id).Kind is GroupKind.Metadata or GroupKind.Order;

    public static bool IsRefusal(Outcome outcome, string error) => outcome is Outcome.Overloaded && Refusal.Matches(error);

    public static string RefusalFor(IEnumerable<MemberSpace> members) =>
        $"{Refusal}{string.Join(", ", members.Where(m => m.IsFull).Select(m => m.Id.Node))}: delete data, or enlarge the volumes";

    /// <summary>True when no member is full, or the group could do without the full ones.</summary>
    public static bool TakesData(List<MemberSpace> members, GroupSettings settings)
    {
        if (!members.Exists(member => member.IsFull))
            return true;
        var rest = members.FindAll(member => member.HasRoom);
        var needed = Math.Max(Quorum.Majority(members.Count), settings.MinInView);
        var survivesRegion = settings.RegionOf is not { } regionOf || rest.DistinctBy(member => regionOf(member.Id.Node)).Count() > 1;
        return rest.Count >= needed && survivesRegion;
    }
}
