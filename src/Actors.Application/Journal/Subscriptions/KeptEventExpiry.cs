using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Removes the kept events of a group when their time is up. Each node does so, also one without projections.</summary>
internal static class KeptEventExpiry
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    /// <param name="onErasures">Gets <see cref="JournalUpkeep.OldestErasure"/> in each round.</param>
    public static void Start(JournalClient journal, TimeSpan keepsFor, Jobs jobs, TimeProvider time, Action<long?>? onErasures = null)
    {
        // An event that is kept during a pause is not due before that pause ends.
        var longest = keepsFor > TimeSpan.Zero && keepsFor < LongestPause ? keepsFor : LongestPause;
        var pause = longest;
        jobs.Repeat($"remove the deleted events of {journal.Group.Id}", ShortestPause, async stop =>
        {
            if (pause > ShortestPause)
                await Task.Delay(pause - ShortestPause, time, stop).ConfigureAwait(false);
            pause = await journal.ExpireKeptEventsAsync(longest, onErasures).ConfigureAwait(false);
        });
    }
}
