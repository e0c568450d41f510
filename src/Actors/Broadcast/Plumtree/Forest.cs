using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The trees of all origins at one member, and the limits on the messages that they keep.</summary>
/// <remarks>No member knows when all others have a message. So a message is kept for a fixed time, or until the buffer is full.</remarks>
internal sealed class Forest(BroadcastSettings settings)
{
    private readonly Dictionary<NodeId, List<BroadcastTree>> _trees = [];       // one tree for each of a member's latest runs
    private readonly Queue<(BroadcastTree Tree, long Sequence, int Bytes, TimeSpan At)> _kept = new();
    private long _bytes;

    public IEnumerable<BroadcastTree> Trees => _trees.Values.SelectMany(runs => runs);

    /// <summary>Finds or creates a tree. Null when the run is older than all runs of its node that have a tree, and there is no room for more.</summary>
    public BroadcastTree? TreeOf(ParticipantId origin)
    {
        if (!_trees.TryGetValue(origin.Node, out var runs))
            _trees.Add(origin.Node, runs = []);
        if (runs.Find(tree => tree.Origin == origin) is { } known)
            return known;
        runs.Add(new BroadcastTree(origin));
        if (runs.Count > MessageStreams.LivesKept)
            runs.Remove(runs.MinBy(tree => tree.Origin)!);
        return runs[^1].Origin == origin ? runs[^1] : null;
    }

    /// <summary>False when another message would push out one that a member with a crashed neighbor may still need.</summary>
    public bool HasRoom(ReadOnlyMemory<byte> payload, TimeSpan now) =>
        _bytes + Frames.SizeOf(payload) <= settings.MaxBufferedBytes || now - _kept.Peek().At >= 2 * HyParView.SilentTicks * settings.DigestInterval;

    public Item Append(BroadcastTree tree, ReadOnlyMemory<byte> payload, TimeSpan now)
    {
        var item = tree.Append(payload);
        _kept.Enqueue((tree, item.Id.Sequence, Frames.SizeOf(payload), now));
        _bytes += Frames.SizeOf(payload);
        Trim(now);
        return item;
    }

    public void Trim(TimeSpan now)
    {
        while (_kept.TryPeek(out var oldest) && (_bytes > settings.MaxBufferedBytes || now - oldest.At > settings.StabilityTimeout + settings.BatchDelay))
        {
            oldest.Tree.Forget(oldest.Sequence);
            _bytes -= _kept.Dequeue().Bytes;
        }
    }
}
