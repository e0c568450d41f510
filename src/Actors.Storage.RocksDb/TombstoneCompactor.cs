namespace Actors.Storage;

/// <summary>Compacts a range of the state when scans have spent as much on tombstones as the compaction will cost.</summary>
/// <remarks>
/// RocksDB compacts by what is written, and not by what is read. The state skips the tombstones of its busiest queues by itself, but it
/// cannot remember one range for each of a million shard keys. A compaction writes whole files, so it also cleans the neighbouring queues.
/// </remarks>
internal sealed class TombstoneCompactor(Database database, Volume volume)
{
    /// <summary>Fewer are not worth the syncs of a flush and a compaction.</summary>
    private const long LeastTombstones = 200_000;

    /// <summary>A compaction writes about so many bytes in the time of one step over a tombstone.</summary>
    private const int BytesPerTombstone = 8;

    private long _skippedBefore;
    private long _lastWrittenBytes;

    /// <summary>Only the thread of the <see cref="Reclaimer"/> calls it.</summary>
    public void CompactIfDue(byte[] from, byte[]? to)
    {
        var expectedBytes = Math.Max(database.CompactionBytes(), _lastWrittenBytes);
        var skipped = database.Tombstones.Skipped - _skippedBefore;
        var isWorthIt = skipped >= Math.Max(LeastTombstones, expectedBytes / BytesPerTombstone);
        if (!isWorthIt || volume.Level >= SpaceLevel.Full)
            return;

        var oldFiles = database.LiveFiles;
        database.Compact(Table.State, from, to);
        _lastWrittenBytes = database.FilesOf(Table.State).ExceptBy(oldFiles, file => file.Name).Sum(file => file.Bytes);
        _skippedBefore = database.Tombstones.Skipped;
    }
}
