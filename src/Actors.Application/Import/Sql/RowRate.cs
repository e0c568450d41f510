namespace Actors.Persistence.Import;

/// <summary>Limits how many rows all tasks of an import read in a second.</summary>
internal sealed class RowRate(int perSecond, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan _free;     // since the start: when the rows that were read are paid for

    public int PerSecond => IsLifted ? int.MaxValue : perSecond;

    /// <summary>True while the application waits for the switch, and so does not need its database.</summary>
    public bool IsLifted { get; set; }

    public Task TakeAsync(int rows, CancellationToken stop)
    {
        if (IsLifted)
            return Task.CompletedTask;
        lock (_lock)
        {
            var now = time.GetElapsedTime(_start);
            var wait = _free > now ? _free - now : TimeSpan.Zero;
            _free = now + wait + TimeSpan.FromSeconds((double)rows / perSecond);
            return Task.Delay(wait, time, stop);
        }
    }
}
