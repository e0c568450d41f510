namespace Actors.Timing;

/// <summary>How long others may be silent before it counts: longer where their messages came late a moment ago.</summary>
/// <remarks>
/// On a busy machine every message waits for the processor, so the silences between messages vary. A time-out that suits a quiet machine then takes the living for dead.
/// On a quiet machine this is always <paramref name="shortest"/>.
/// </remarks>
/// <param name="shortest">The time-out of a quiet machine.</param>
internal sealed class Patience(TimeSpan shortest)
{
    /// <summary>The time-out is at least this many times the longest silence that ended lately.</summary>
    private const int Margin = 3;

    /// <summary>It never is more than this many times the shortest one.</summary>
    private const int Most = 4;

    /// <summary>A silence counts for one to two of these.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private TimeSpan _began;
    private TimeSpan _longest;          // in this window
    private TimeSpan _longestBefore;    // in the one before

    public TimeSpan Longest => Most * shortest;

    /// <summary>Somebody was heard after <paramref name="silence"/>. After a longer one than any time-out it was gone, not late.</summary>
    public void Heard(TimeSpan silence, TimeSpan now)
    {
        Turn(now);
        if (silence > _longest && silence <= Most * shortest)
            _longest = silence;
    }

    /// <summary>This process lacks processor time. The others probably do too, and their first long silence comes unannounced.</summary>
    public void Starved(TimeSpan now) => Heard(Longest, now);

    public TimeSpan At(TimeSpan now)
    {
        Turn(now);
        var wanted = Margin * (_longest > _longestBefore ? _longest : _longestBefore);
        return wanted < shortest ? shortest : wanted > Most * shortest ? Most * shortest : wanted;
    }

    private void Turn(TimeSpan now)
    {
        if (now - _began < Window)
            return;
        _longestBefore = now - _began < 2 * Window ? _longest : TimeSpan.Zero;
        (_longest, _began) = (TimeSpan.Zero, now);
    }
}
