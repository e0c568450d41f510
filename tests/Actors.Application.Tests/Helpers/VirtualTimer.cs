namespace Actors.Application.Tests;

/// <summary>A clock in milliseconds with one timer.</summary>
internal sealed class VirtualTimer : TimeProvider, ITimer
{
    private TimerCallback? _callback;
    private long _now;

    public long? Due { get; private set; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => _now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _callback = callback;
        return this;
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        Due = _now + (long)dueTime.TotalMilliseconds;
        return true;
    }

    public void Pass(long milliseconds)
    {
        var end = _now + milliseconds;
        while (Due <= end)
        {
            _now = Due.Value;
            Due = null;
            _callback!(null);
        }

        _now = end;
    }

    public void Dispose() => Due = null;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
