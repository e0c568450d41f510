namespace Actors.Broadcast;

/// <summary>Broadcasts that wait until their node has joined a group of all nodes, in the order of their calls.</summary>
internal sealed class EarlyBroadcasts(BroadcastSettings settings)
{
    private readonly Queue<(BroadcastRequest Request, TimeSpan Deadline)> _waiting = new();

    public void Add(BroadcastRequest request, TimeSpan now)
    {
        if (_waiting.Count < settings.Window)
            _waiting.Enqueue((request, now + settings.StabilityTimeout));
        else
            request.Done(BroadcastResult.Overloaded, default);
    }

    public BroadcastRequest? TakeNext() => _waiting.TryDequeue(out var next) ? next.Request : null;

    public void RefuseOverdue(TimeSpan now)
    {
        while (_waiting.TryPeek(out var first) && first.Deadline <= now)
            _waiting.Dequeue().Request.Done(BroadcastResult.NotAMember, default);
    }

    public void RefuseAll() => RefuseOverdue(TimeSpan.MaxValue);
}
