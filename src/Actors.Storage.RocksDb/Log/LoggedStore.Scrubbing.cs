namespace Actors.Storage;

// The next start reads each record, even if its entries are removed. So all of them are checked.
internal sealed partial class LoggedStore
{
    /// <summary>Reads the present records, and returns their sizes. Writes may run meanwhile, and no file is kept for it.</summary>
    /// <exception cref="StoreFailedException">A record is damaged.</exception>
    public IEnumerable<int> ReadRecords()
    {
        var (at, end) = Bounds();
        ulong? previous = null;
        while (at.CompareTo(end) < 0)
        {
            var next = new LogPlace(at.Segment + 1, 0);
            if (RecordAt(at) is { } record)
            {
                previous = LogRecord.ChecksumOf(record);
                at += record.Length;
                yield return record.Length;
            }
            else if (next == end || Follows(next, previous) || at.Segment < Bounds().Start.Segment)
            {
                at = next;      // the segment has ended, or was released meanwhile
            }
            else
            {
                throw new StoreFailedException($"the write-ahead log in {_files} is damaged at or after {at}") { IsDamage = true };
            }
        }
    }

    private (LogPlace Start, LogPlace End) Bounds()
    {
        using var writing = _writing.EnterScope();
        return (new LogPlace(_log.First, 0), _log.End);
    }

    private bool Follows(LogPlace place, ulong? checksum) => RecordAt(place) is { } record && LogRecord.PreviousOf(record) == checksum;

    private byte[]? RecordAt(LogPlace place)
    {
        if (_log.FileOf(place.Segment) is not { } file)
            return null;
        try
        {
            var header = new byte[LogRecord.HeaderBytes];
            file.Read(place.Offset, header);
            var length = LogRecord.LengthOf(header);
            if (LogRecord.PlaceOf(header) != place || length < 0 || length > file.Length)
                return null;
            var record = new byte[LogRecord.Aligned(header.Length + (int)length)];
            file.Read(place.Offset, record);
            return LogRecord.SizeAt(record, place) is null ? null : record;
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }
}
