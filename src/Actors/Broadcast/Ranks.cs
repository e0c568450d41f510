using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>Gives each node its bit in sets of members. Ranks are never sent, so two participants may have different ones.</summary>
internal sealed class Ranks(IEnumerable<NodeId> nodes)
{
    private readonly List<NodeId> _nodes = [.. nodes];

    /// <summary>-1 for a node without a rank.</summary>
    public int Of(NodeId node) => _nodes.IndexOf(node);

    /// <summary>Members keep their ranks. A new member takes that of a node that has left, or else the next one.</summary>
    public void GiveTo(IReadOnlyList<NodeId> members)
    {
        foreach (var member in members.Where(member => Of(member) < 0))
        {
            if (_nodes.FindIndex(node => !members.Contains(node)) is >= 0 and var free)
                _nodes[free] = member;
            else
                _nodes.Add(member);
        }
    }
}
