namespace Actors.Broadcast;

/// <summary>Broadcasts that wait until their node has joined a group of all nodes, in the order of their calls.</summary>
internal sealed class EarlyBroadcasts(BroadcastSettings settings, long maxBytes)
{
    private readonly Queue<(BroadcastRequest Request, TimeSpan Deadline)> _waiting = new();
    private long _bytes;

    public void Add(BroadcastRequest request, TimeSpan now)
    {
        if (_waiting.Count >= settings.Window || _bytes + request.Payload.Length > maxBytes)
        {
            request.Done(BroadcastResult.Overloaded, default);
            return;
        }

        _waiting.Enqueue((request, now + settings.StabilityTimeout));
        _bytes += request.Payload.Length;
    }

    public BroadcastRequest? TakeNext() => _waiting.Count > 0 ? Dequeue() : null;

    public void RefuseOverdue(TimeSpan now)
    {
        while (_waiting.TryPeek(out var first) && first.Deadline <= now)
            Dequeue().Done(BroadcastResult.NotAMember, default);
    }

    public void RefuseAll() => RefuseOverdue(TimeSpan.MaxValue);

    private BroadcastRequest Dequeue()
    {
        var request = _waiting.Dequeue().Request;
        _bytes -= request.Payload.Length;
        return request;
    }
}
