using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>A node reaches at most half of the nodes. It cannot tell whether the others are down, or serve without it.</summary>
/// <param name="Node">The node that has asked.</param>
/// <param name="Silent">The nodes that have not answered it.</param>
/// <param name="Nodes">The number of all nodes.</param>
internal sealed record MinorityView(NodeId Node, IReadOnlyList<NodeId> Silent, int Nodes)
{
    /// <summary>One line for a person, with what to do.</summary>
    public string Line =>
        $"this is only the view of {Node}, which reaches {Nodes - Silent.Count} of {Nodes} nodes. If it is cut off, the others may serve: "
        + $"ask {string.Join(" or ", Silent)}. If they are down, start them, or see Recovery in the manual";

    /// <summary>Null when most nodes have answered.</summary>
    public static MinorityView? Of(NodeId self, IEnumerable<NodeId> nodes, IEnumerable<ReplicaStatus> answers)
    {
        var all = nodes.Union([self]).ToList();
        List<NodeId> silent = [.. all.Except(answers.Select(replica => replica.Node).Append(self)).Order()];
        return all.Count - silent.Count >= Quorum.Majority(all.Count) ? null : new MinorityView(self, silent, all.Count);
    }
}
