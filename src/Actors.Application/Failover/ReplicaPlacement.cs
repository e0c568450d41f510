using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Membership;

namespace Actors.Persistence.Failover;

/// <summary>Says which replicas a run has, by this process's copy of the metadata group.</summary>
internal sealed class ReplicaPlacement(Func<RootCopy> metadata)
{
    /// <summary>The name of the run's node. A client node has none, so it gets its host and port.</summary>
    public string NameOf(string run) => NodeOf(run) is { IsNone: false } node ? node.Value : MemberNames.EndpointOf(run);

    public bool HasReplicas(string run) => NodeOf(run) is var node && metadata().Groups.Values.Any(group => group.Nodes.Contains(node));

    /// <summary>True when these runs are most of a group's nodes.</summary>
    public bool HaveQuorum(GroupId group, IEnumerable<string> runs) => HaveQuorum(group, runs.Select(NodeOf));

    public bool HaveQuorum(GroupId group, IEnumerable<NodeId> nodes) =>
        metadata() is var copy && copy.Group(copy.PresentOf(group)) is { } place && HaveQuorum(place, [.. nodes]);

    /// <summary>A group of the run's node in which the other runs are no majority; null if there is none.</summary>
    public GroupId? GroupThatNeeds(string run, IEnumerable<string> others)
    {
        var node = NodeOf(run);
        HashSet<NodeId> rest = [.. others.Select(NodeOf).Where(other => other != node)];
        return metadata().Groups.Values.FirstOrDefault(group => group.Nodes.Contains(node) && !HaveQuorum(group, rest))?.Group;
    }

    private static bool HaveQuorum(PlaceRecord group, HashSet<NodeId> nodes) => 2 * group.Nodes.Count(nodes.Contains) > group.Nodes.Count;

    private NodeId NodeOf(string run) => metadata().NodeAt(MemberNames.EndpointOf(run));
}
