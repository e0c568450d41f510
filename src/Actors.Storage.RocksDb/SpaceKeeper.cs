namespace Actors.Storage;

/// <summary>Measures the volume as the store writes, and keeps the logs within their part of it.</summary>
/// <param name="volume">The volume of the store.</param>
/// <param name="log">Null in a folder without a log beside RocksDB.</param>
/// <param name="reclaimer">Compacts the entries that have moved to RocksDB.</param>
internal sealed class SpaceKeeper(Volume volume, LoggedStore? log, Reclaimer reclaimer) : IDisposable
{
    private const long MeasureAfterBytes = 1 << 20;

    private readonly QuietRule _quiet = new();
    private Timer? _timer;
    private long _written;
    private long _measuredAt;
    private long _compactedAt;

    /// <summary>From now on, the store gives back the files of its log when it is quiet.</summary>
    public void WatchForQuiet(LogFiles? files, RocksDbTables tables) =>
        _timer = new Timer(_ => ReclaimIfQuiet(files, tables), null, QuietRule.Interval, QuietRule.Interval);

    public void Dispose() => _timer?.Dispose();

    /// <summary>Only the writer calls it.</summary>
    public void Written(long bytes)
    {
        _written += bytes;
        if (_written - _measuredAt < MeasureAfterBytes)
            return;
        _measuredAt = _written;
        volume.Measure();
        log?.LimitTo(volume.LogBytes);

        // By itself, RocksDB lets many files of cut entries pile up.
        if (volume.Level >= SpaceLevel.Scarce && _written - _compactedAt > volume.Space?.Reserve / 2)
        {
            _compactedAt = _written;
            reclaimer.CompactEntries();
        }
    }

    private void ReclaimIfQuiet(LogFiles? files, RocksDbTables tables)
    {
        if (volume.Level >= SpaceLevel.Full)
            return;     // the logs are short already, and moving their entries takes space
        try
        {
            lock (_quiet)
            {
                if (_quiet.IsDue(Volatile.Read(ref _written), tables.CutEntryBytes, files?.Bytes ?? 0))
                    reclaimer.ReclaimLogs();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OutOfMemoryException)
        {
            // The next write reports a failing disk.
        }
    }
}
