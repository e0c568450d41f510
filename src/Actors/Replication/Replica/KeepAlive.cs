using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>Replica → the others: a large change or a slow disk keeps it busy. This delays time-outs, and promises nothing.</summary>
internal sealed record Busy(GroupId Group, Epoch Epoch, MemberId From) : ReplicaMessage(Group, Epoch, From);

/// <summary>Sends signs of life from another thread, while work keeps a replica from its heartbeats.</summary>
/// <param name="limit">After so long the work may hang, and the group should go on without this replica.</param>
/// <param name="schedule">Runs an action on another thread after <paramref name="interval"/>.</param>
internal sealed class KeepAlive(IClock clock, TimeSpan interval, TimeSpan limit, Action<Action> schedule)
{
    private readonly Lock _gate = new();
    private Action? _signal;
    private TimeSpan _beganAt;
    private TimeSpan _overdue;
    private TimeSpan _longWorkEndedAt = TimeSpan.MinValue;
    private bool _isScheduled;

    public bool IsWorking => _signal is not null;

    private bool IsLong => IsWorking && clock.Elapsed - _beganAt + _overdue >= interval;

    public bool HasWorkedLongSince(TimeSpan time) => IsLong || _longWorkEndedAt > time;

    /// <param name="overdue">How long the heartbeat has waited behind earlier messages.</param>
    public void Begin(Action signal, TimeSpan overdue)
    {
        lock (_gate)
        {
            _signal = signal;
            _beganAt = clock.Elapsed;
            _overdue = overdue;
            if (!_isScheduled)
                schedule(Tick);
            _isScheduled = true;
        }
    }

    /// <summary>Returns the time of the work if it has delayed a heartbeat, and otherwise null.</summary>
    public TimeSpan? End()
    {
        if (!IsWorking)
            return null;
        var wasLong = IsLong;
        if (wasLong)
            _longWorkEndedAt = clock.Elapsed;
        lock (_gate)
            _signal = null;
        return wasLong ? clock.Elapsed - _beganAt : null;
    }

    private void Tick()
    {
        Action? signal;
        lock (_gate)
        {
            _isScheduled = IsWorking && clock.Elapsed - _beganAt < limit;
            if (!_isScheduled)
                return;
            schedule(Tick);
            signal = IsLong ? _signal : null;
        }

        signal?.Invoke();
    }
}
