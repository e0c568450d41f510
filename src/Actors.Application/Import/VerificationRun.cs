using System.Globalization;

namespace Actors.Persistence.Import;

/// <summary>Compares all imported events and snapshots with the database, while the application runs.</summary>
/// <remarks>
/// The side that the actors use is ahead. So events that it has deleted are left out, and so are snapshots that only one side has.
/// Before the switch, a scan counts the ids with such changes, and a difference makes the import compare again.
/// </remarks>
internal sealed class VerificationRun(SqlSource sql, ImportTarget journal, CancellationToken stop)
{
    private const int MaxRememberedIds = 10_000;

    private readonly Tally _sql = new();
    private readonly Tally _journal = new();
    private readonly Dictionary<string, long> _deleted = [];        // by id, on the side that the actors use
    private RowPair? _first;
    private bool _isSwitched;

    public async Task<ImportVerification> RunAsync()
    {
        var state = await journal.StateAsync().ConfigureAwait(false);
        if (state.Phase is ImportPhase.None)
            throw new InvalidDataException("the import has not begun: see 'actors status'");
        _isSwitched = state.Phase is ImportPhase.Switched;
        var events = Row.Pairs(sql.Events.BetweenAsync(0, state.Copied, stop), journal.EventsAsync(0, state.Copied), row => row.Place);
        await foreach (var pair in events.ConfigureAwait(false))
        {
            if (!await IsDeletedMeanwhileAsync(pair).ConfigureAwait(false))
                Count(pair);
        }

        await CompareSnapshotsAsync().ConfigureAwait(false);
        var changed = _isSwitched ? null : await IdScan.RunAsync(sql, journal, stop).ConfigureAwait(false);
        if (_first is { Either.Place: var place } && !_isSwitched)
        {
            var anybody = new ImportWriter(journal.Client, token: 0);
            await anybody.SubmitAsync(ImportStep.Doubt, place > 0 ? place - 1 : long.MaxValue).ConfigureAwait(false);
        }

        var difference = _first is { } first ? $"{first.Either.Name} {first.Difference}" : null;
        return new ImportVerification(
            _sql.Result, _journal.Result, difference, changed?.OtherNumbers.Union(changed.OtherSnapshots).Count() ?? 0);
    }

    private async Task CompareSnapshotsAsync()
    {
        var ids = journal.IdsAsync().SelectMany(page => page).Where(entry => entry.Snapshot is not null);
        await foreach (var entry in ids.ConfigureAwait(false))
        {
            var pairs = Row.Pairs(sql.SnapshotsAsync(entry.Id, -1, stop), journal.SnapshotsAsync(entry.Id), row => row.Number);
            await foreach (var pair in pairs.Where(pair => pair.Sql?.Time == pair.Journal?.Time).ConfigureAwait(false))
                Count(pair);
        }
    }

    private async ValueTask<bool> IsDeletedMeanwhileAsync(RowPair pair)
    {
        if ((_isSwitched ? pair.Journal : pair.Sql) is not null)
            return false;
        var (id, number, _) = pair.Either;
        if (number <= _deleted.GetValueOrDefault(id))
            return true;
        if (_deleted.Count == MaxRememberedIds)
            _deleted.Clear();
        var summary = _isSwitched ? journal.SummaryAsync(id) : sql.NumbersAsync(id, long.MaxValue, stop);
        return number <= (_deleted[id] = (await summary.ConfigureAwait(false)).Deleted);
    }

    private void Count(RowPair pair)
    {
        _sql.Add(pair.Sql);
        _journal.Add(pair.Journal);
        if (_first is null && pair.Difference is not null)
            _first = pair;
    }

    private sealed class Tally
    {
        private long _events;
        private long _snapshots;
        private ulong _hash;

        public RowTally Result => new(_events, _snapshots, _hash.ToString("x16", CultureInfo.InvariantCulture));

        public void Add(Row? row)
        {
            if (row is null)
                return;
            if (row.Place > 0)
                _events++;
            else
                _snapshots++;
            _hash += row.Hash();
        }
    }
}
