namespace Actors.Timing;

internal static class Pauses
{
    /// <summary>A delay that continues on the thread that cancels it. A plain one would leave the thread of a simulation.</summary>
    public static Task PauseAsync(this TimeProvider time, TimeSpan delay, CancellationToken cancellation) =>
        Task.Delay(delay, time, CancellationToken.None).WaitAsync(cancellation);
}
