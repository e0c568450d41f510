namespace Actors.Timing;

/// <summary>Exponential backoff: a pause that doubles up to a limit. The caller keeps its last pause, or counts its retries.</summary>
/// <remarks>Replicated state machines use it too, so all versions must compute the same pauses.</remarks>
/// <param name="First">The first pause; not negative.</param>
/// <param name="Longest">The limit for all computed pauses, even if <paramref name="First"/> is longer.</param>
internal readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    private const int MaxShift = 63;        // a shift by 64 would be a shift by 0

    /// <summary>The pause after so many retries. With none, or a negative count, it is the first pause.</summary>
    public TimeSpan PauseAfter(int retries) => Doubled(First, Math.Clamp(retries, 0, MaxShift));

    /// <summary>The pause that follows <paramref name="previous"/>. After zero, it is the first pause.</summary>
    public TimeSpan Next(TimeSpan previous) => previous > TimeSpan.Zero ? Doubled(previous, 1) : PauseAfter(0);

    // Halving the limit cannot overflow, but doubling the pause could.
    private TimeSpan Doubled(TimeSpan pause, int times) =>
        pause.Ticks > Longest.Ticks >> times ? Longest : TimeSpan.FromTicks(pause.Ticks << times);
}
