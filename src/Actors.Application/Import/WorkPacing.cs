namespace Actors.Persistence.Import;

/// <summary>Spaces out work by its own length, so that a large database is not kept busy with it.</summary>
/// <param name="factor">The pause is so many times as long as the work was.</param>
internal sealed class WorkPacing(TimeProvider time, TimeSpan shortest, int factor)
{
    private (long At, TimeSpan Pause)? _last;

    public bool IsDue => _last is not var (at, pause) || time.GetElapsedTime(at) >= pause;

    /// <param name="start">The timestamp at which the work began.</param>
    public void Done(long start, TimeSpan? longest = null)
    {
        var ticks = Math.Clamp(time.GetElapsedTime(start).Ticks * factor, shortest.Ticks, longest?.Ticks ?? long.MaxValue);
        _last = (time.GetTimestamp(), TimeSpan.FromTicks(ticks));
    }

    public void Reset() => _last = null;
}
