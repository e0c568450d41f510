using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Operation = Actors.Storage.WriteSet.Operation;

namespace Actors.Storage;

/// <summary>Write sets in the order in which they were written, in files that are written over again and again.</summary>
/// <remarks>
/// <para>
/// The log consists of segments with consecutive numbers. Each is in a file of its own, from the beginning of the file. A new segment takes the file of an old one that is not in use any more.
/// </para>
/// <para>
/// Each write is durable before the next begins. So only the last record can be incomplete after a crash. A record that cannot be read and has a valid one after it is damage.
/// The bytes after the last record are left from earlier use of the file. The records there name other places, so they are not mistaken for records of this segment.
/// </para>
/// <para>
/// A log without its last file, or with a part of it, would look like a shorter log. So a file gets its full length before its first
/// record, and <see cref="ILogFiles.Last"/> names the segment before the write of that record returns.
/// </para>
/// </remarks>
internal sealed class WriteAheadLog : IDisposable
{
    /// <summary>A segment ends before this size, unless its only record is larger.</summary>
    public const int SegmentBytes = 16 << 20;

    private static readonly byte[] Zeros = new byte[128 << 10];

    private readonly ILogFiles _files;
    private readonly Func<Action, Task> _background;
    private readonly int _segmentBytes;
    private readonly ConcurrentDictionary<uint, ILogFile> _segments = new();
    private readonly Stack<ILogFile> _unused = new();       // files without a segment
    private (Task Task, ILogFile File)? _next;              // a file that is being filled with zeros
    private readonly WeakReference<byte[]> _content = new([]);      // shared by the segments that are read one after the other
    private byte[] _buffer = [];
    private ulong _last;        // checksum of the last record
    private int _records;       // that this run has written to the last segment
    private int _holders = 1;   // this object and all open snapshots
    private uint _reusedFrom;   // the files of earlier segments are deleted, because they may hold erased data

    /// <param name="files">The files, which nothing else uses.</param>
    /// <param name="background">Runs an action beside the writes.</param>
    /// <param name="segmentBytes">See <see cref="SegmentBytes"/>.</param>
    public WriteAheadLog(ILogFiles files, Func<Action, Task> background, int segmentBytes = SegmentBytes)
    {
        _files = files;
        _background = background;
        _segmentBytes = segmentBytes;
    }

    /// <summary>While there are more files, those without a segment are deleted.</summary>
    public int MostFiles { get; set; } = int.MaxValue;

    /// <summary>The first segment that is in use.</summary>
    public uint First { get; private set; }

    /// <summary>Where the next record begins, unless it needs a new segment.</summary>
    public LogPlace End { get; private set; }

    /// <summary>Reads the log of earlier runs.</summary>
    /// <param name="start">Where it begins.</param>
    /// <param name="visit">Gets each record in order, once it is durable. It must not keep the bytes.</param>
    /// <exception cref="InvalidDataException">The log is damaged. The message says where.</exception>
    public void Recover(LogStart start, Action<ReadOnlyMemory<byte>> visit)
    {
        var files = new Dictionary<uint, ILogFile>();
        var unreadable = new List<ILogFile>();
        foreach (var file in _files.Open())
        {
            var record = FirstRecord(file);
            var place = LogRecord.PlaceOf(record);
            if (place.Offset != 0 || LogRecord.SizeAt(record, place) is null)
                unreadable.Add(file);
            else if (place.Segment < start.First)
                _unused.Push(file);
            else
                files.Add(place.Segment, file);
        }

        First = start.First;
        End = new LogPlace(start.First, 0);
        ReadOnlyMemory<byte> last = default;
        for (var next = End; files.Remove(next.Segment, out var file) || Corrected(unreadable, next, out file); next = new LogPlace(next.Segment + 1, 0))
        {
            _segments[next.Segment] = file;
            ReadSegment(file, next.Segment, record =>
            {
                if (!last.IsEmpty)
                    visit(last);
                last = record;
            });
            last = last.ToArray();      // the next file takes the buffer
        }

        if (files.Count > 0)
            throw new InvalidDataException($"{files.MinBy(file => file.Key).Value.Name} continues a log that ends before it, at {End}");
        foreach (var file in unreadable)
        {
            RequireNoRecord(file, Content(file).Span, new LogPlace(End.Offset == 0 ? End.Segment : End.Segment + 1, 0));
            _unused.Push(file);
        }

        if (End.CompareTo(start.From) < 0)
            throw new InvalidDataException($"the write-ahead log ends at {End}, but it was longer than {start.From}");

        var noted = _files.Last;
        if (noted is { } segment)
            RequireWhole(segment);
        if (last.IsEmpty)
            return;

        // After a failed write, the operating system may show a record that the disk lacks. Later records must not follow such a hole.
        // Nor may the tables get that record first, because a power failure would leave only their part of it.
        _segments[End.Segment].Extend(_segmentBytes);
        _segments[End.Segment].Write(LogRecord.PlaceOf(last.Span).Offset, last.Span);
        if (noted != End.Segment)
            _files.SetLast(End.Segment);
        visit(last);
        DeleteUnused(MostFiles);
    }

    /// <summary>Writes a record, which is durable when this method returns. Returns the place of its first operation.</summary>
    /// <exception cref="IOException">The disk is full or fails. The log must not be used any more.</exception>
    public LogPlace Append(WriteSet writes)
    {
        var size = LogRecord.SizeOf(writes);
        if (End.Offset > 0 && End.Offset + (long)size > _segmentBytes)
            End = new LogPlace(End.Segment + 1, 0);
        if (!_segments.TryGetValue(End.Segment, out var file))
        {
            _segments[End.Segment] = file = UnusedFile();
            file.Extend(_segmentBytes);
        }

        // Zeros fill the last page. Otherwise the operating system would first read the rest of that page from the disk, unless it is cached.
        var padded = size + (int)(-(End.Offset + size) & (file.PageBytes - 1));
        if (_buffer.Length < padded)
            _buffer = new byte[Math.Max(padded, Math.Min(2 * _buffer.Length, _segmentBytes))];
        var record = _buffer.AsSpan(0, padded);
        _last = LogRecord.Write(record, End, _last, writes.Operations);
        file.Write(End.Offset, record);
        if (End.Offset == 0)
            _files.SetLast(End.Segment);
        var place = End;
        End += size;
        _records = place.Offset == 0 ? 1 : _records + 1;
        if (place.Offset < _segmentBytes / 2 && End.Offset >= _segmentBytes / 2 && End.Offset / _records < Zeros.Length)
            PrepareNext();
        return place + LogRecord.HeaderBytes;
    }

    /// <summary>The value that the operation at <paramref name="place"/> has written. Null when the segment is not in use any more.</summary>
    /// <exception cref="StoreFailedException">The value is damaged.</exception>
    public byte[]? Read(LogPlace place)
    {
        if (!_segments.TryGetValue(place.Segment, out var file))
            return null;
        byte[]? value;
        try
        {
            value = ValueAt(file, place.Offset);
        }
        catch (ObjectDisposedException) when (!_segments.ContainsKey(place.Segment))
        {
            return null;
        }

        Volatile.ReadBarrier();     // on ARM, the check could otherwise come before the read of the value
        if (!_segments.TryGetValue(place.Segment, out var present) || present != file)
            return null;        // another segment may have written over the value before it was read
        return value ?? throw new StoreFailedException(
            $"{file.Name} is damaged at {place.Offset}: the checksum of the value does not match")
        {
            IsDamage = true,
        };
    }

    /// <summary>Null when the segment is not in use any more.</summary>
    public ILogFile? FileOf(uint segment) => _segments.GetValueOrDefault(segment);

    /// <summary>The operations of a segment that is complete. One segment is read at a time.</summary>
    public IEnumerable<(Operation Operation, LogPlace Place)> OperationsOf(uint segment)
    {
        var content = Content(_segments[segment]);
        for (var at = 0; LogRecord.SizeAt(content.Span[at..], new LogPlace(segment, (uint)at)) is { } size; at += size)
        {
            foreach (var operation in LogRecord.Operations(content.Slice(at, size)))
                yield return operation;
        }
    }

    /// <summary>Lets later segments write over all segments before <paramref name="first"/>, as soon as no snapshot needs them.</summary>
    public void Release(uint first) => First = Math.Max(First, first);

    /// <summary>Continues the log in a file without old records. No file of an earlier segment is used again.</summary>
    /// <inheritdoc cref="Append" path="/exception"/>
    public void BeginCleanSegment()
    {
        End = new LogPlace(End.Segment + 1, 0);
        _reusedFrom = End.Segment;
        DeleteReleased();
        Append(new WriteSet());
    }

    /// <summary>Deletes all files that are not in use. False while a snapshot keeps a released segment.</summary>
    public bool DeleteReleased()
    {
        TakeReleased();
        TakeNext();
        DeleteUnused(0);
        return _segments.Keys.All(number => number >= First);
    }

    /// <summary>Keeps all segments until <see cref="LetGo"/> is called.</summary>
    public void Hold() => Interlocked.Increment(ref _holders);

    public void LetGo()
    {
        if (Interlocked.Decrement(ref _holders) > 0)
            return;
        foreach (var file in _segments.Values.Concat(_unused))
            file.Dispose();
        _next?.File.Dispose();
    }

    /// <summary>Closes the files as soon as no snapshot needs them.</summary>
    public void Dispose() => LetGo();

    private ILogFile UnusedFile()
    {
        TakeReleased();
        TakeNext();
        var file = _unused.TryPop(out var unused) ? unused : _files.Create();
        DeleteUnused(MostFiles - 1);
        return file;
    }

    private void TakeNext()
    {
        if (_next is not ({ IsCompleted: true } task, var next))
            return;
        _next = null;
        _unused.Push(next);
        task.GetAwaiter().GetResult();
    }

    private void DeleteUnused(int mostFiles)
    {
        while (_segments.Count + _unused.Count > mostFiles && _unused.TryPop(out var file))
            file.Delete();
    }

    // A write that makes a file longer takes more time than one over zeros. So the next file gets its full length beside the writes.
    // For large records, the zeros would cost more time than they save.
    private void PrepareNext()
    {
        TakeReleased();
        if (_unused.Count > 0 || _next is not null)
            return;
        var file = _files.Create();
        _next = (_background(() =>
        {
            for (var at = 0; at < _segmentBytes; at += Zeros.Length)
                file.Write(at, Zeros.AsSpan(0, Math.Min(Zeros.Length, _segmentBytes - at)));
        }), file);
    }

    private void TakeReleased()
    {
        if (Volatile.Read(ref _holders) > 1)
            return;
        foreach (var number in _segments.Keys.Where(number => number < First))
        {
            _segments.TryRemove(number, out var file);
            if (number < _reusedFrom)
                file!.Delete();
            else
                _unused.Push(file!);
        }
    }

    // A program that does not write the note may have continued the log. So the segment need not be the last one, or still be in use.
    private void RequireWhole(uint segment)
    {
        if (segment < First)
            return;
        if (!_segments.TryGetValue(segment, out var file))
            throw new InvalidDataException($"the write-ahead log in {_files} lacks segment {segment}: a file is missing or empty");
        if (file.Length < _segmentBytes)
            throw new InvalidDataException($"{file.Name} is cut: it has {file.Length} bytes, and had at least {_segmentBytes}");
    }

    private static byte[]? ValueAt(ILogFile file, uint offset)
    {
        Span<byte> start = stackalloc byte[1024];
        var read = file.Read(offset, start);
        var size = read < LogRecord.OperationHeaderBytes ? -1 : LogRecord.OperationSizeOf(start);
        if (size < LogRecord.OperationHeaderBytes || size > file.Length)
            return null;
        var bytes = size <= read ? start[..size] : new byte[size];
        if (size > read)
            file.Read(offset, bytes);
        return LogRecord.ValueOf(bytes);
    }

    private void ReadSegment(ILogFile file, uint number, Action<ReadOnlyMemory<byte>> visit)
    {
        var content = Content(file);
        for (End = new LogPlace(number, 0); ;)
        {
            var rest = content[(int)End.Offset..];
            if (LogRecord.SizeAt(rest.Span, End) is not { } size)
            {
                RequireNoRecord(file, rest.Span, End);
                if (!LogRecord.Correct(rest.Span, End))
                    return;
                size = LogRecord.SizeAt(rest.Span, End)!.Value;
                file.Write(End.Offset, rest.Span[..size]);
            }

            var record = rest[..size];
            if (LogRecord.PreviousOf(record.Span) != _last && End != new LogPlace(First, 0))
                throw new InvalidDataException($"{file.Name} is damaged at {End.Offset}: the record before it is missing");
            _last = LogRecord.ChecksumOf(record.Span);
            visit(record);
            End += size;
        }
    }

    // A crash leaves an incomplete record only at the end of the log.
    private static void RequireNoRecord(ILogFile file, ReadOnlySpan<byte> rest, LogPlace place)
    {
        for (var at = LogRecord.Alignment; at <= rest.Length - LogRecord.HeaderBytes; at += LogRecord.Alignment)
        {
            if (LogRecord.SizeAt(rest[at..], place + at) is not null)
                throw new InvalidDataException($"{file.Name} is damaged at {place.Offset}: the record cannot be read, but a valid one follows at {place.Offset + at}");
        }
    }

    /// <summary>Finds the file whose first record belongs to <paramref name="place"/>, except for one wrong bit.</summary>
    private static bool Corrected(List<ILogFile> unreadable, LogPlace place, [NotNullWhen(true)] out ILogFile? file)
    {
        file = unreadable.Find(file => LogRecord.Correct(FirstRecord(file), place));
        return file is not null && unreadable.Remove(file);
    }

    private static byte[] FirstRecord(ILogFile file)
    {
        var header = new byte[LogRecord.HeaderBytes];
        file.Read(0, header);
        var record = new byte[Math.Clamp(LogRecord.HeaderBytes + LogRecord.LengthOf(header), header.Length, Math.Max(header.Length, file.Length))];
        file.Read(0, record);
        return record;
    }

    /// <summary>The bytes of a file, until the next call.</summary>
    private Memory<byte> Content(ILogFile file)
    {
        var length = LogRecord.Aligned(checked((int)file.Length));      // a cut may have removed the padding of a record
        if (!_content.TryGetTarget(out var array) || array.Length < length)
            _content.SetTarget(array = new byte[length]);
        var content = array.AsMemory(0, length);
        content.Span[(int)file.Length..].Clear();
        return file.Read(0, content.Span) == file.Length ? content
            : throw new IOException($"{file.Name} became shorter while it was read");
    }
}
