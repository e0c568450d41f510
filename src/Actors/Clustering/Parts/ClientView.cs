using Actors.Membership;
using Actors.Replication.Client;

namespace Actors.Clustering;

/// <summary>What a client node knows of its cluster at one moment.</summary>
/// <param name="Up">The nodes that answer.</param>
/// <param name="Trouble">Why no node answers, or why a group cannot be created; usually empty.</param>
internal sealed record ClientView(RootCopy Copy, IReadOnlyList<NodeId> Up, string Trouble)
{
    /// <summary>True from the moment when the copy had all rows of some node.</summary>
    public bool HasCaughtUp { get; init; }

    /// <summary>Why this process may use no group; usually empty.</summary>
    public string WhyNoGroups { get; init; } = "";

    /// <summary>The nodes that may have copies.</summary>
    public IReadOnlyList<NodeId> Nodes { get; } =
    [
        .. Copy.Nodes.Values.Where(node => node is { IsGone: false, Card.IsEdge: false })
            .Select(node => node.Name).Union(Copy.Groups.Values.SelectMany(group => group.Nodes)).Order(),
    ];

    /// <summary>Names the nodes that do not answer, with their addresses. It is the end of a message, and usually empty.</summary>
    public string Unreached => Nodes.Except(Up).Select(node => $"{node} at {Copy.Node(node)?.Card.Address}").ToList() is [_, ..] silent
        ? $"; this client does not reach {string.Join(", ", silent)}"
        : "";

    /// <summary>Why no request can be sent to a group now; usually empty.</summary>
    public string WhyWaits(GroupId name) =>
        Up.Count == 0 ? Trouble
        : WhyNoGroups.Length > 0 ? WhyNoGroups
        : HoldersOf(name).Count > 0 || Copy.IsDeleted(Copy.PresentOf(name)) ? ""
        : $"the cluster has no group '{name}', or it has not begun{(Trouble.Length > 0 ? $": {Trouble}" : "")}";

    /// <summary>Where the client of a group should look.</summary>
    public NodesChanged NodesFor(GroupId name)
    {
        if (Nodes.Count == 0)
            return new NodesChanged([default], [default]) { WhyWaits = WhyWaits(name) };
        var holders = HoldersOf(name);
        List<NodeId> nodes = [.. Nodes.OrderBy(node => (!Up.Contains(node), !holders.Contains(node)))];
        var asked = holders.Count > 0 ? nodes.FindAll(holders.Contains) : nodes;
        return new NodesChanged(nodes, asked) { WhyWaits = WhyWaits(name), Unreached = Unreached };
    }

    public IReadOnlyList<NodeId> HoldersOf(GroupId name) => Copy.Group(Copy.PresentOf(name))?.Nodes ?? [];
}
