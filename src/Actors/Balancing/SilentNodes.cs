using Actors.Membership;

namespace Actors.Balancing;

/// <summary>Finds the nodes that have been silent for so long that other nodes take their place.</summary>
internal sealed class SilentNodes(TimeProvider time, TimeSpan replaceAfter)
{
    private readonly Dictionary<NodeId, long> _answeredAt = [];

    /// <summary>Forgets the silence so far, because this node has stopped asking.</summary>
    public void Reset()
    {
        lock (_answeredAt)
            _answeredAt.Clear();
    }

    /// <summary>Notes the result of a survey, and returns the nodes to replace.</summary>
    public List<NodeId> After(IEnumerable<NodeId> asked, IEnumerable<NodeId> answered)
    {
        lock (_answeredAt)
        {
            foreach (var node in asked)
                _answeredAt.TryAdd(node, time.GetTimestamp());
            foreach (var node in answered)
                _answeredAt[node] = time.GetTimestamp();
            return [.. _answeredAt.Where(node => time.GetElapsedTime(node.Value) > replaceAfter).Select(node => node.Key)];
        }
    }
}
