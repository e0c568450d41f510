using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>Replica → the others: it is alive, and works on a large change. This delays time-outs, and promises nothing.</summary>
internal sealed record Busy(GroupId Group, Epoch Epoch, MemberId From) : ReplicaMessage(Group, Epoch, From);

/// <summary>Sends signs of life from another thread, while one message keeps a replica from its heartbeats.</summary>
/// <param name="limit">After so long the work may hang, and the group should go on without this replica.</param>
/// <param name="schedule">Runs an action on another thread after <paramref name="interval"/>.</param>
internal sealed class KeepAlive(IClock clock, TimeSpan interval, TimeSpan limit, Action<Action> schedule)
{
    private readonly Lock _gate = new();
    private Action? _signal;
    private TimeSpan _beganAt;
    private TimeSpan _longWorkEndedAt = TimeSpan.MinValue;
    private bool _isScheduled;

    public bool IsWorking => _signal is not null;

    private bool IsLong => IsWorking && clock.Elapsed - _beganAt >= interval;

    public bool HasWorkedLongSince(TimeSpan time) => IsLong || _longWorkEndedAt > time;

    public void Begin(Action signal)
    {
        lock (_gate)
        {
            _signal = signal;
            _beganAt = clock.Elapsed;
            if (!_isScheduled)
                schedule(Tick);
            _isScheduled = true;
        }
    }

    /// <summary>True when the work has taken an interval or more.</summary>
    public bool End()
    {
        if (!IsWorking)
            return false;
        var wasLong = IsLong;
        if (wasLong)
            _longWorkEndedAt = clock.Elapsed;
        lock (_gate)
            _signal = null;
        return wasLong;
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
