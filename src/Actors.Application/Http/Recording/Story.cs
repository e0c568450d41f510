using System.Globalization;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Hosting.Http.Recording;

/// <summary>Tells what the groups that one node leads have decided: its elections, and their committed views. Thread-safe.</summary>
internal sealed class Story
{
    /// <summary>Groups that change in the same way share an event, until none has done so for so many milliseconds.</summary>
    private const long Quiet = 500;

    /// <summary>An event is told after so many milliseconds at the latest.</summary>
    private const long LongestDelay = 3_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<GroupId, (NodeId Leader, IReadOnlyList<NodeId> Members)> _known = [];
    private readonly Dictionary<Change, List<Instance>> _untold = [];

    /// <param name="at">In milliseconds since 1970.</param>
    /// <param name="silence">How long the replica has not heard from the leader before. Null when that is not known.</param>
    public void Add(Standing standing, long at, TimeSpan? silence)
    {
        lock (_lock)
        {
            var (leader, members) = _known.GetValueOrDefault(standing.Group, (default, []));
            var leads = standing.Role is ReplicaRole.Primary or ReplicaRole.Head;

            // A sealed replica may already name itself.
            var knowsLeader = leads || (!standing.Leader.IsNone && standing.Leader != standing.Node);
            _known[standing.Group] = (knowsLeader ? standing.Leader : leader, standing.CommittedMembers);
            if (!leads)
                return;
            foreach (var change in ChangesOf(standing, leader, members))
            {
                _untold.TryAdd(change, []);
                _untold[change].Add(new Instance(at, standing.Group, silence));
            }
        }
    }

    /// <summary>The events that are complete at this time, oldest first. Each is returned once.</summary>
    public List<Event> Take(long now)
    {
        lock (_lock)
        {
            var due = _untold.Where(each => each.Value[^1].At <= now - Quiet || each.Value[0].At <= now - LongestDelay).ToList();
            due.ForEach(each => _untold.Remove(each.Key));
            return [.. due.Select(each => Tell(each.Key, each.Value)).OrderBy(each => each.At)];
        }
    }

    private static IEnumerable<Change> ChangesOf(Standing standing, NodeId leader, IReadOnlyList<NodeId> members)
    {
        if (leader != standing.Node)
            yield return new Change(EventKinds.Leader, standing.Node, leader, Roles.NameOf(standing.Role), standing.IsHandedOver);
        if (members.Count == 0)
            yield break;
        foreach (var node in members.Except(standing.CommittedMembers))
            yield return new Change(EventKinds.Left, node);
        foreach (var node in standing.CommittedMembers.Except(members))
            yield return new Change(EventKinds.Joined, node);
    }

    private static Event Tell(Change change, List<Instance> instances)
    {
        var groups = instances.Select(instance => instance.Group.Value).Distinct().ToList();
        var what = groups is [var only] ? only : string.Create(CultureInfo.InvariantCulture, $"{groups.Count} groups");
        var became = $"{change.Node} became the {change.Role} of {what}";

        // The leader still ran when any of its groups heard from it. The others may have been idle.
        var silence = instances.Min(instance => instance.Silence)?.TotalSeconds;
        return new Event(instances[0].At, change.Kind, change.Node.Value, change switch
        {
            { Kind: EventKinds.Left } => $"{change.Node} was left out of {what}.",
            { Kind: EventKinds.Joined } => $"{change.Node} is a member of {what}.",
            { Before.IsNone: true } => $"{became}.",
            { IsHandedOver: true } => $"{became}, because {change.Before} handed over.",
            _ when silence is null => $"{became} in place of {change.Before}.",
            _ => string.Create(
                CultureInfo.InvariantCulture, $"{became} in place of {change.Before}, which had been silent for {silence:0.00} s."),
        });
    }

    private sealed record Change(string Kind, NodeId Node, NodeId Before = default, string Role = "", bool IsHandedOver = false);

    private sealed record Instance(long At, GroupId Group, TimeSpan? Silence);
}
