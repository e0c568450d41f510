namespace Actors.Persistence.Projections;

/// <summary>The pauses of a feed that keeps up with one busy group. Each batch costs a read and a commit, however small it is.</summary>
internal sealed class FeedPace(ProjectionParts parts, JournalClient journal)
{
    public static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(20);

    /// <summary>After a caller's sign, the pauses stay short for so long. Callers that continue to wait give the next one before.</summary>
    public static readonly TimeSpan Hurry = TimeSpan.FromSeconds(2);

    /// <summary>From 250 events a second on, a feed pauses for long.</summary>
    private const int EventsOfLongPause = 50;

    private static readonly TimeSpan LongPause = TimeSpan.FromMilliseconds(200);

    private volatile Task _sign = Task.CompletedTask;
    private long _awaitedAt = parts.Time.GetTimestamp();
    private long _countedSince = parts.Time.GetTimestamp();
    private int _events;
    private bool _isBusy;

    /// <summary>Hears of callers that wait for a projection, until <paramref name="stop"/> is cancelled.</summary>
    public async Task ListenAsync(CancellationToken stop)
    {
        var waiters = parts.NewsOf(journal.Group).Listen(Topics.Waiters, stop);
        for (_sign = waiters.NextAsync(); !stop.IsCancellationRequested; _sign = waiters.NextAsync())
        {
            await _sign.ConfigureAwait(false);
            Volatile.Write(ref _awaitedAt, parts.Time.GetTimestamp());
        }
    }

    public void Count(int events) => _events += events;

    /// <summary>Call it at the end of the group, when the last page had several events.</summary>
    public async Task PauseAsync(CancellationToken stop)
    {
        await parts.PauseAsync(ShortPause, stop).ConfigureAwait(false);
        if (IsBusy() && !IsAwaited())
            await _sign.WaitAsync(LongPause - ShortPause, parts.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private bool IsBusy()
    {
        var time = parts.Time.GetElapsedTime(_countedSince);
        if (time < LongPause)
            return _isBusy;
        _isBusy = _events >= EventsOfLongPause * (time / LongPause);
        _events = 0;
        _countedSince = parts.Time.GetTimestamp();
        return _isBusy;
    }

    private bool IsAwaited() => parts.Time.GetElapsedTime(Volatile.Read(ref _awaitedAt)) < Hurry;
}
