namespace Actors.Testing;

internal static class TaskWaits
{
    /// <summary>Waits until the work ends or the time is over. It does not throw when the work fails.</summary>
    public static async Task<bool> EndsWithinAsync(this Task work, TimeSpan time)
    {
        await work.WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted;
    }
}
