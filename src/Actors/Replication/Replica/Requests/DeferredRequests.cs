using Actors.Membership;

namespace Actors.Replication;

/// <summary>The requests that a leader has not ordered yet, in the order of their arrival. They count only within one epoch.</summary>
internal sealed class DeferredRequests(GroupSettings settings)
{
    private readonly OrderedDictionary<(LogPosition Session, long Sequence), (Requests Message, Request Request)> _requests = [];
    private Epoch _epoch;
    private long _bytes;

    /// <summary>If too many requests wait, this one is dropped, and its client sends it again.</summary>
    public void Add(Requests message, in Request request, Epoch epoch)
    {
        if (_epoch != epoch)
            Clear();
        _epoch = epoch;
        if (_requests.Count >= settings.MaxPendingEntries / 2 || _bytes >= settings.MaxPendingBytes / 2)
            return;
        if (_requests.TryAdd((message.Session, request.Sequence), (message, request)))
            _bytes += request.Payload.Length;
    }

    public List<(Requests Message, Request Request)> TakeAll(Epoch epoch)
    {
        var requests = _epoch == epoch ? _requests.Values.ToList() : [];
        Clear();
        return requests;
    }

    private void Clear()
    {
        _requests.Clear();
        _bytes = 0;
    }
}
