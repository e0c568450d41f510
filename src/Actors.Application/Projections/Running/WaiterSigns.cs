using Actors.Replication.Operations;

namespace Actors.Persistence.Projections;

/// <summary>Tells the feeds of one group, on all nodes, that a caller waits for a projection. See <see cref="FeedPace"/>.</summary>
internal sealed class WaiterSigns(JournalClient journal)
{
    private readonly Lock _lock = new();
    private long? _givenAt;

    /// <summary>A sign that fails costs the caller only one long pause.</summary>
    public async Task GiveAsync()
    {
        lock (_lock)
        {
            if (_givenAt is { } at && journal.Time.GetElapsedTime(at) < FeedPace.Hurry / 2)
                return;
            _givenAt = journal.Time.GetTimestamp();
        }

        try
        {
            await journal.SubmitAsync(JournalClient.Begin(JournalRequest.NoteWaiter)).ConfigureAwait(false);
        }
        catch (OperationFailedException)
        {
            // The caller's own reads report what is wrong with the group.
        }
    }
}
