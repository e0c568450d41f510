namespace Actors.Persistence.Import;

/// <summary>The work of the node that owns an import. Each step can break off at any point, and a new run continues.</summary>
/// <remarks>
/// The copy follows the ordering. A scan of the ids finds all that the copy cannot see. The comparison reads each copied row once more.
/// </remarks>
internal sealed class ImportRun(SqlSource sql, ImportTarget journal, long token, ImportState claimed)
{
    /// <summary>After so many rows, the copy stores how far it is.</summary>
    private const int RowsPerMark = 20_000;

    private readonly ImportWriter _writer = new(journal.Client, token);
    private readonly TimeProvider _time = journal.Client.Time;
    private ImportState _state = claimed;
    private string _comparedId = "";        // the snapshots up to this id

    public ImportState State => _state;

    public bool HasCompared => _state.Compared == _state.Copied && _state.HasComparedSnapshots;

    private IdRepair Repair => new(sql, journal, token, _state.Copied);

    /// <summary>The highest ordering in the database.</summary>
    /// <exception cref="InvalidDataException">The table has become empty. To follow that would remove all events.</exception>
    public async Task<long> EndAsync(CancellationToken stop)
    {
        var end = await sql.Events.EndAsync(stop).ConfigureAwait(false);
        return end > 0 || _state.Events == 0 ? end : throw new InvalidDataException(
            $"the table {sql.Events.Table} is empty, but {_state.Events} events came from it: give the import the same database as before, "
            + $"or run {ImportDiscard.CommandFor(journal.Client.Group.Id.Value)}");
    }

    /// <summary>Copies the rows up to an ordering.</summary>
    public async Task CopyAsync(long end, CancellationToken stop)
    {
        if (end <= _state.Copied)
            return;
        var rows = 0L;
        await foreach (var row in sql.Events.BetweenAsync(_state.Copied, end, stop).ConfigureAwait(false))
        {
            await _writer.PutAsync(row).ConfigureAwait(false);
            if (++rows % Math.Min(RowsPerMark, sql.Rate.PerSecond) == 0)
                _state = await _writer.SubmitAsync(ImportStep.Copied, row.Place).ConfigureAwait(false);
        }

        _state = await _writer.SubmitAsync(ImportStep.Copied, end).ConfigureAwait(false);
    }

    public Task<IdScan> ScanAsync(CancellationToken stop) => IdScan.RunAsync(sql, journal, stop);

    public async Task RepairAsync(IdScan scan, CancellationToken stop)
    {
        await IdRepair.ForEachAsync(scan.OtherNumbers, Repair.EventsAsync, stop).ConfigureAwait(false);
        await IdRepair.ForEachAsync(scan.OtherSnapshots, Repair.SnapshotsAsync, stop).ConfigureAwait(false);
    }

    /// <summary>Continues the comparison for about some time, and mends what differs.</summary>
    public async Task CompareAsync(TimeSpan limit, CancellationToken stop)
    {
        var start = _time.GetTimestamp();
        if (_state.Compared < _state.Copied)
            await CompareEventsAsync(IsLate, stop).ConfigureAwait(false);
        if (!_state.HasComparedSnapshots && !IsLate())
            await CompareSnapshotsAsync(IsLate, stop).ConfigureAwait(false);

        bool IsLate() => _time.GetElapsedTime(start) > limit;
    }

    /// <summary>Catches up with a database to which nobody should write.</summary>
    /// <returns>The totals, if both sides were equal and no row has come meanwhile. Otherwise, call again.</returns>
    public async Task<SqlTotals?> CatchUpAsync(CancellationToken stop)
    {
        await sql.RefuseStandbyAsync(stop).ConfigureAwait(false);
        var end = await EndAsync(stop).ConfigureAwait(false);
        await CopyAsync(end, stop).ConfigureAwait(false);
        while (!HasCompared)
            await CompareAsync(TimeSpan.FromSeconds(1), stop).ConfigureAwait(false);
        var scan = await ScanAsync(stop).ConfigureAwait(false);
        await RepairAsync(scan, stop).ConfigureAwait(false);
        return scan.IsClean && await EndAsync(stop).ConfigureAwait(false) == end ? scan.Totals : null;
    }

    public async Task SwitchAsync(SqlTotals totals) => _state = await _writer.SwitchAsync(totals).ConfigureAwait(false);

    private async Task CompareEventsAsync(Func<bool> isLate, CancellationToken stop)
    {
        var (after, to) = (_state.Compared, _state.Copied);
        var pairs = Row.Pairs(sql.Events.BetweenAsync(after, to, stop), journal.EventsAsync(after, to), row => row.Place);
        await foreach (var pair in pairs.ConfigureAwait(false))
        {
            await _writer.MendAsync(pair).ConfigureAwait(false);
            if (!isLate())
                continue;
            to = pair.Either.Place;
            break;
        }

        _state = await _writer.SubmitAsync(ImportStep.Compared, to).ConfigureAwait(false);
    }

    private async Task CompareSnapshotsAsync(Func<bool> isLate, CancellationToken stop)
    {
        await foreach (var page in journal.IdsAsync(_comparedId).ConfigureAwait(false))
        {
            var ids = page.Where(entry => entry.Snapshot is not null).Select(entry => entry.Id);
            await IdRepair.ForEachAsync(ids, Repair.AllSnapshotsAsync, stop).ConfigureAwait(false);
            _comparedId = page[^1].Id;
            if (isLate())
                return;
        }

        _state = await _writer.SubmitAsync(ImportStep.ComparedSnapshots).ConfigureAwait(false);
    }
}
