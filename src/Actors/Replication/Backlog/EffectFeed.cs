using Actors.Membership;

namespace Actors.Replication.Backlog;

/// <summary>Offers the effects that can begin to the worker of the leader's node, as fast as the worker has room.</summary>
internal sealed class EffectFeed(GroupId group, BacklogIndex index, IStateReader state)
{
    /// <summary>A claim may get lost, so the effects that still wait are offered again after this time.</summary>
    public static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(2);

    private readonly BacklogFeed _ready = new(index, BacklogList.Effects);
    private Queue<byte[]> _rows = new();
    private TimeSpan _repeatsAt;
    private bool _awaitsRoom;

    /// <summary>True when <see cref="Offer"/> has more to do at once.</summary>
    public bool HasMore => !_awaitsRoom && _ready.Next != BacklogFeed.Never;

    public void Add(IndexKey key) => _ready.Add(key);

    public void OnRoom() => _awaitsRoom = false;

    /// <param name="wake">The worker calls it on any thread when it has room again.</param>
    public void Offer(EffectWorker worker, Action wake, TimeSpan now)
    {
        if (_awaitsRoom)
            return;
        if (_rows.Count == 0)
            TakeRows(now);
        for (; _rows.TryPeek(out var row); _rows.Dequeue())
        {
            if (!index.Rows.Serves(row, state) || index.Rows.EffectOf(row, state) is not { } offer)
                continue;
            _awaitsRoom = !worker.TryStart(group, row, offer, wake);
            if (_awaitsRoom)
                return;
        }
    }

    private void TakeRows(TimeSpan now)
    {
        if (now >= _repeatsAt)
        {
            _ready.Rewind();
            _repeatsAt = now + RepeatAfter;
        }

        if (_ready.Next != BacklogFeed.Never)
            _rows = new Queue<byte[]>(_ready.Take(BacklogFeed.Never - 1));
    }
}
