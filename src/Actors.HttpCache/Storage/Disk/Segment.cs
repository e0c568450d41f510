using Microsoft.Win32.SafeHandles;

namespace Actors.HttpCache.Storage.Disk;

/// <summary>A part of the disk, written in order and removed as a whole.</summary>
/// <remarks>It has up to three files: the responses, the records that find them at startup, and the purges of that time.</remarks>
internal sealed class Segment
{
    private readonly string _path;
    private readonly SafeFileHandle _data;
    private readonly SafeFileHandle _index;
    private long _indexLength;
    private int _holds = 1;

    /// <summary>Opens a segment, or creates it.</summary>
    public Segment(string folder, int number)
    {
        Number = number;
        _path = Path.Combine(folder, number.ToString("D8", null));
        _data = File.OpenHandle(_path + ".data", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete);
        try
        {
            _index = File.OpenHandle(_path + ".index", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete);
        }
        catch
        {
            _data.Dispose();
            throw;
        }

        Length = RandomAccess.GetLength(_data);
        _indexLength = RandomAccess.GetLength(_index);
    }

    public int Number { get; }
    public long Records => _indexLength / DiskEntry.Size;
    public string PurgesPath => _path + ".purges";

    /// <summary>Of the responses, those included that are being written.</summary>
    public long Length { get; set; }

    /// <summary>What needs this segment, the newest last. Some may have been replaced since.</summary>
    public List<DiskEntry> Entries { get; } = [];

    /// <summary>Purges of more than one URL, from the time when this was the newest segment.</summary>
    public List<Purge> WidePurges { get; } = [];

    /// <summary>Nothing here may be used any more, except by readers that have begun.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The numbers of the segments in a folder, in order.</summary>
    public static IEnumerable<int> NumbersIn(string folder) =>
        Directory.EnumerateFiles(folder, "*.*")
            .Select(path => int.TryParse(Path.GetFileNameWithoutExtension(path), out var number) ? number : 0)
            .Where(number => number > 0).Distinct().Order();

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long offset) => RandomAccess.WriteAsync(_data, bytes, offset);

    /// <summary>Fills the buffer. False if the file ends before that.</summary>
    public async ValueTask<bool> ReadAsync(Memory<byte> buffer, long offset)
    {
        while (buffer.Length > 0)
        {
            var read = await RandomAccess.ReadAsync(_data, buffer, offset);
            if (read == 0)
                return false;
            (buffer, offset) = (buffer[read..], offset + read);
        }

        return true;
    }

    /// <summary>Writes the record that finds a response at startup.</summary>
    public void WriteIndex(DiskEntry entry)
    {
        Span<byte> record = stackalloc byte[DiskEntry.Size];
        entry.WriteTo(record);
        RandomAccess.Write(_index, record, Interlocked.Add(ref _indexLength, DiskEntry.Size) - DiskEntry.Size);
    }

    /// <summary>The responses whose records are whole.</summary>
    public IEnumerable<DiskEntry> ReadIndex(IReadOnlyDictionary<int, Segment> segments)
    {
        var records = new byte[_indexLength];
        for (int at = 0, read; (read = RandomAccess.Read(_index, records.AsSpan(at), at)) > 0; at += read)
        {
        }

        _indexLength -= _indexLength % DiskEntry.Size;
        for (var at = 0; at < _indexLength; at += DiskEntry.Size)
        {
            if (DiskEntry.Read(records.AsSpan(at, DiskEntry.Size), this, segments) is { } entry && entry.Offset + entry.Length <= Length)
                yield return entry;
        }
    }

    /// <summary>Keeps the content readable after <see cref="Delete"/>, until <see cref="Release"/>.</summary>
    public bool TryHold()
    {
        for (var holds = Volatile.Read(ref _holds); holds > 0; holds = Volatile.Read(ref _holds))
        {
            if (Interlocked.CompareExchange(ref _holds, holds + 1, holds) == holds)
                return true;
        }

        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _holds) > 0)
            return;
        _data.Dispose();
        _index.Dispose();
    }

    /// <summary>Deletes the files. The space is free once the last reader is done.</summary>
    public void Delete()
    {
        // The purges go last: they hold for the responses beside them.
        File.Delete(_path + ".index");
        File.Delete(_path + ".data");
        File.Delete(PurgesPath);
    }
}
