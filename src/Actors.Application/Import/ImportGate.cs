using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Persistence.Import;

/// <summary>Holds back the recoveries, writes, queries and projections of a journal until its import has switched.</summary>
/// <param name="awaitsImport">True while this node expects an import, which may not have begun yet.</param>
internal sealed class ImportGate(JournalClient journal, Func<bool>? awaitsImport)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private Task<JournalLayout>? _next;

    public bool IsClosedIn(ImportPhase phase) =>
        phase is ImportPhase.None ? awaitsImport?.Invoke() is true : phase is ImportPhase.Importing;

    /// <exception cref="OperationFailedException">The switch has not come within the journal's time limit.</exception>
    public async Task<JournalLayout> PassAsync()
    {
        var start = journal.Time.GetTimestamp();
        var layout = await journal.LayoutAsync().ConfigureAwait(false);
        while (IsClosedIn(layout.Import))
        {
            if (journal.Time.GetElapsedTime(start) > journal.Patience)
                throw new OperationFailedException(Outcome.Unavailable, $"group '{journal.Group.Id}': {ImportCommand.Importing}");
            layout = await NextAsync().ConfigureAwait(false);
        }

        return layout;
    }

    /// <summary>Thousands of actors may wait, so they share one query.</summary>
    private Task<JournalLayout> NextAsync()
    {
        lock (_lock)
            return _next is { IsCompleted: false } ? _next : _next = AskAsync();

        async Task<JournalLayout> AskAsync()
        {
            await Task.Delay(Pause, journal.Time).ConfigureAwait(false);
            return await journal.LayoutAsync().ConfigureAwait(false);
        }
    }
}
