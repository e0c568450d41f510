using Actors.Hosting.Monitoring;
using Actors.Replication;

namespace Actors.Persistence.Import;

/// <summary>Reads the stored phase of a journal for which this process has no import. An abandoned one keeps it closed.</summary>
internal sealed class UnfinishedImport(ImportTarget journal)
{
    private static readonly TimeSpan ClosedPause = TimeSpan.FromSeconds(1);

    /// <summary>A restore or another program may close an open journal.</summary>
    private static readonly TimeSpan OpenPause = TimeSpan.FromMinutes(1);

    private readonly string _group = journal.Client.Group.Id.Value;
    private volatile ImportReport? _report;

    /// <summary>Null while the journal is open.</summary>
    public ImportReport? Report => _report;

    public void Start(Jobs jobs) => jobs.Repeat($"look for an import into {_group}", ClosedPause, ReviewAsync);

    private async Task ReviewAsync(CancellationToken stop)
    {
        if ((await journal.Client.LayoutAsync().ConfigureAwait(false)).Import is not ImportPhase.Importing)
        {
            _report = null;
            await Task.Delay(OpenPause, journal.Client.Time, stop).ConfigureAwait(false);
            return;
        }

        var state = await journal.StateAsync().ConfigureAwait(false);
        var line = $"the journal '{_group}' is closed by an unfinished import from SQL: finish it with ImportFromSql and Switch = true, "
            + $"or run {ImportDiscard.CommandFor(_group)}";
        _report = new ImportReport(_group, ImportStates.Unfinished, Runs: false, state.Events, LagSeconds: null, line, [line]);
    }
}
