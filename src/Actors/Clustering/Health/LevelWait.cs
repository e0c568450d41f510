using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>Groups that stay at their level, although one of their nodes knows a higher one. They serve as before.</summary>
/// <param name="IsOfStateMachine">False for a level of the library.</param>
/// <param name="Level">The present level.</param>
/// <param name="Highest">The highest level that one of their nodes knows.</param>
/// <param name="Groups">The groups.</param>
/// <param name="Outdated">The nodes that need the new version.</param>
/// <param name="Absent">The nodes that take no part now. They may come back with an old version.</param>
public sealed record LevelWait(
    bool IsOfStateMachine, int Level, int Highest, IReadOnlyList<GroupId> Groups, IReadOnlyList<NodeId> Outdated,
    IReadOnlyList<NodeId> Absent)
{
    private const int MaxNamed = 3;

    /// <summary>One line for a person, with what helps.</summary>
    public string Line
    {
        get
        {
            var groups = string.Join(", ", Groups.Take(MaxNamed)) + (Groups.Count > MaxNamed ? $" and {Groups.Count - MaxNamed} more" : "");
            var steps = new List<string>();
            if (Outdated.Count > 0)
                steps.Add($"upgrade {string.Join(", ", Outdated)}");
            if (Absent.Count > 0)
                steps.Add($"bring back {string.Join(", ", Absent)}");
            var what = IsOfStateMachine ? "state machine" : "library";
            return $"level {Highest} of the {what} waits in {groups} (now {Level}): {string.Join("; ", steps)}";
        }
    }

    /// <summary>Finds the waits in the answers of any groups. Groups with the same levels share one.</summary>
    internal static List<LevelWait> In(IEnumerable<ReplicaStatus> answers) =>
    [
        .. answers.GroupBy(replica => replica.Group).SelectMany(OfGroup)
            .GroupBy(wait => (wait.IsOfStateMachine, wait.Level, wait.Highest))
            .Select(same => same.First() with
            {
                Groups = [.. same.SelectMany(wait => wait.Groups).OrderBy(group => (ReservedGroups.Contains(group), group))],
                Outdated = [.. same.SelectMany(wait => wait.Outdated).Distinct().Order()],
                Absent = [.. same.SelectMany(wait => wait.Absent).Distinct().Order()],
            }),
    ];

    private static IEnumerable<LevelWait> OfGroup(IGrouping<GroupId, ReplicaStatus> answers)
    {
        var reporting = answers.Where(replica => replica is { Level: not null, Nodes.Count: > 0 });
        if (reporting.MaxBy(replica => (replica.AppliedIndex, replica.LastIndex)) is not { Level: { } libraryLevel } newest)
            return [];
        var own = answers.Where(replica => newest.Nodes.Contains(replica.Node) && replica.Role is not ReplicaRole.OutOfService).ToList();
        var present = newest.Members.Concat(newest.Learners).Intersect(own.Select(replica => replica.Node));
        LevelWait[] waits =
        [
            WaitOf(isOfStateMachine: false, libraryLevel, replica => replica.HighestLevel),
            WaitOf(isOfStateMachine: true, newest.MachineLevel, replica => replica.HighestMachineLevel ?? newest.MachineLevel),
        ];
        return waits.Where(wait => wait.Highest > wait.Level && wait.Outdated.Count + wait.Absent.Count > 0);

        LevelWait WaitOf(bool isOfStateMachine, int level, Func<ReplicaStatus, int> known)
        {
            var highest = own.Select(known).Append(level).Max();
            var outdated = own.Where(replica => known(replica) < highest).Select(replica => replica.Node);
            return new LevelWait(isOfStateMachine, level, highest, [answers.Key], [.. outdated], [.. newest.Nodes.Except(present)]);
        }
    }
}
