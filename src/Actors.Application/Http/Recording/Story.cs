using System.Globalization;

namespace Actors.Hosting.Http.Recording;

/// <summary>Something that happened to one or more groups, in one sentence or two.</summary>
/// <param name="At">When, in milliseconds since 1970.</param>
/// <param name="Kind"><c>leader</c>: another node leads. <c>left</c>: a member was left out. <c>joined</c>: a node became a member.</param>
/// <param name="Node">The node that it is about.</param>
/// <param name="Text">The sentence.</param>
internal sealed record Event(long At, string Kind, string Node, string Text);

/// <summary>Tells what happened to the groups of a cluster, from the changes of roles that its nodes have recorded.</summary>
internal static class Story
{
    /// <summary>Groups that change within this time in the same way share an event, in milliseconds.</summary>
    private const long Together = 3_000;

    /// <summary>The events, oldest first.</summary>
    /// <param name="moments">What each node has recorded, in any order.</param>
    public static IReadOnlyList<Event> Of(IEnumerable<(string Node, Moment Moment)> moments)
    {
        var changes = moments.OrderBy(each => each.Moment.At).GroupBy(each => each.Moment.Group).SelectMany(group => Changes([.. group])).OrderBy(change => change.At);
        var shared = new List<List<Change>>();
        foreach (var change in changes)
        {
            if (shared.FindLast(others => others[0].IsLike(change)) is { } like)
                like.Add(change);
            else
                shared.Add([change]);
        }

        return [.. shared.Select(Tell)];
    }

    private static IEnumerable<Change> Changes(IReadOnlyList<(string Node, Moment Moment)> moments)
    {
        var (leader, epoch, members) = ("", 0L, (IReadOnlyList<string>)[]);
        var recorded = moments.Select(each => (each.Node, each.Moment.Epoch)).ToHashSet();
        foreach (var (node, moment) in moments)
        {
            if (moment.Epoch < epoch || moment.Leader.Length == 0 || moment.Members.Count == 0)
                continue;
            if (node != moment.Leader)
            {
                // A member knows the leader and the view. That is all there is of a leader that has crashed since.
                if (leader.Length == 0 || (moment.Epoch > epoch && !recorded.Contains((moment.Leader, moment.Epoch))))
                    (leader, epoch, members) = (moment.Leader, moment.Epoch, moment.Members);
                continue;
            }

            if (moment.Role is not ("primary" or "head"))
                continue;
            if (leader != node)
                yield return new Change(moment.At, "leader", node, leader, moment.Group, moment.Role, moment.Silence, moment.IsHandedOver);
            foreach (var left in members.Except(moment.Members))
                yield return new Change(moment.At, "left", left, "", moment.Group, moment.Role, -1);
            foreach (var joined in members.Count == 0 ? [] : moment.Members.Except(members))
                yield return new Change(moment.At, "joined", joined, "", moment.Group, moment.Role, -1);
            (leader, epoch, members) = (node, moment.Epoch, moment.Members);
        }
    }

    private static Event Tell(List<Change> changes)
    {
        var first = changes[0];
        var groups = changes.Select(change => change.Group).Distinct().ToList();
        var what = groups.Count == 1 ? groups[0] : string.Create(CultureInfo.InvariantCulture, $"{groups.Count} groups");
        // The leader still ran when any of its groups heard from it. The others may have been idle.
        var silence = changes.Where(change => change.Silence >= 0).Select(change => change.Silence).DefaultIfEmpty(-1).Min();
        return new Event(first.At, first.Kind, first.Node, first.Kind switch
        {
            "left" => $"{first.Node} was left out of {what}.",
            "joined" => $"{first.Node} is a member of {what}.",
            _ when first.Before.Length == 0 => $"{first.Node} became the {first.Role} of {what}.",
            _ when first.IsHandedOver => $"{first.Node} became the {first.Role} of {what}, because {first.Before} handed over.",
            _ => $"{first.Node} became the {first.Role} of {what} in place of {first.Before}" + (silence < 0 ? "." : string.Create(CultureInfo.InvariantCulture, $", which had been silent for {silence / 1000.0:0.00} s. Writes waited up to that long.")),
        });
    }

    private sealed record Change(long At, string Kind, string Node, string Before, string Group, string Role, int Silence, bool IsHandedOver = false)
    {
        public bool IsLike(Change other) => (Kind, Node, Before, Role, IsHandedOver) == (other.Kind, other.Node, other.Before, other.Role, other.IsHandedOver) && other.At - At < Together && Group != other.Group;
    }
}
