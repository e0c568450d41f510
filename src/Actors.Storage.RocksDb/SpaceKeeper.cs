namespace Actors.Storage;

/// <summary>Measures the volume as the store writes, and keeps the logs within their part of it. Only the writer calls it.</summary>
/// <param name="volume">The volume of the store.</param>
/// <param name="log">Null in a folder without a log beside RocksDB.</param>
/// <param name="reclaimer">Compacts the entries that have moved to RocksDB.</param>
internal sealed class SpaceKeeper(Volume volume, LoggedStore? log, Reclaimer reclaimer)
{
    private const long MeasureAfterBytes = 1 << 20;

    private long _written;
    private long _measuredAt;
    private long _compactedAt;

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
}
