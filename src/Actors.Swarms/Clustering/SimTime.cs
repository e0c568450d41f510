using Actors.Timing;

namespace Actors.Swarms;

/// <summary>The time of a simulated node, for code that uses tasks. Its timers end with the node's run.</summary>
internal sealed class SimTime(SimNodeContext context) : TimeProvider
{
    private readonly IClock _clock = context.Clock;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _clock.Elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => _clock.UtcNow;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => new Timer(context, callback, state, dueTime);

    /// <summary>A timer that fires once, as a delay needs it.</summary>
    private sealed class Timer : ITimer
    {
        private bool _isOver;

        public Timer(SimNodeContext context, TimerCallback callback, object? state, TimeSpan dueTime)
        {
            if (dueTime < TimeSpan.Zero)
                return;
            context.After(dueTime, () =>
            {
                if (!_isOver)
                    callback(state);
            });
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException("this timer fires once");

        public void Dispose() => _isOver = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
