namespace Actors.Node;

internal static class Waiting
{
    /// <summary>Waits until the work ends or the time is over. A failure of the work is left for whoever awaits it.</summary>
    public static async Task<bool> RunsAfterAsync(this Task work, TimeSpan time)
    {
        await work.WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !work.IsCompleted;
    }
}
