using Actors.Membership;

namespace Actors.Balancing;

/// <summary>Counts the copies on each node.</summary>
/// <param name="holders">One entry for each copy.</param>
internal sealed class CopiesPerNode(IEnumerable<NodeId> holders)
{
    private readonly Dictionary<NodeId, int> _copies = holders.CountBy(node => node).ToDictionary();

    public int this[NodeId node] => _copies.GetValueOrDefault(node);

    public void Add(NodeId node) => _copies[node] = this[node] + 1;

    public void Remove(NodeId node) => _copies[node] = this[node] - 1;
}
