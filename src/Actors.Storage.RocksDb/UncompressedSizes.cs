namespace Actors.Storage;

/// <summary>A live table file, with its first and its last key.</summary>
internal sealed record TableFile(string Name, long Bytes, byte[] First, byte[] Last);

/// <summary>Estimates the size that a range of one table would have without compression. Any thread may use it.</summary>
/// <remarks>
/// Each file knows how many bytes compression has saved. The files within the range count exactly. Those that reach beyond it count
/// with their mean ratio.
/// </remarks>
internal sealed class UncompressedSizes(Database database, Table table, string folder)
{
    private readonly Lock _gate = new();
    private (TableFile File, long? Saved)[] _files = [];
    private ulong? _version;

    public long Estimate(byte[] from, byte[] to)
    {
        long innerBytes = 0, innerSaved = 0, edgeBytes = 0, edgeSaved = 0;
        foreach (var (file, saved) in Files())
        {
            if (IsBefore(file.Last, from) || !IsBefore(file.First, to))
                continue;
            if (IsBefore(file.First, from) || !IsBefore(file.Last, to))
            {
                edgeBytes += file.Bytes;
                edgeSaved += saved ?? 0;
            }
            else
            {
                innerBytes += file.Bytes;
                innerSaved += saved ?? 0;
            }
        }

        var bytes = database.StoredBytes(table, from, to, withMemory: true) + innerSaved;
        if (edgeSaved == 0)
            return bytes;
        var partOfEdges = (double)(database.StoredBytes(table, from, to, withMemory: false) - innerBytes) / edgeBytes;
        return bytes + (long)(edgeSaved * Math.Clamp(partOfEdges, 0, 1));
    }

    private static bool IsBefore(byte[] key, byte[] other) => key.AsSpan().SequenceCompareTo(other) < 0;

    // The loop repeats when a compaction has replaced files while they were read.
    private (TableFile File, long? Saved)[] Files()
    {
        using var gate = _gate.EnterScope();
        while (database.VersionOf(table) is var version && version != _version)
        {
            var known = _files.ToDictionary(each => each.File.Name, each => each.Saved);
            _files = [.. database.FilesOf(table).Select(file => (file, known.GetValueOrDefault(file.Name) ?? SavedIn(file)))];
            _version = version;
        }

        return _files;
    }

    private long? SavedIn(TableFile file) => TableProperties.SavedBytes(Path.Combine(folder, file.Name));
}
