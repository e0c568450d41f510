namespace Actors.Storage;

/// <summary>The files of a write-ahead log. Everything that is written to them is durable when the method returns.</summary>
internal interface ILogFiles
{
    /// <summary>Where the log begins; null when nothing was written yet.</summary>
    /// <exception cref="InvalidDataException">The record of it is damaged.</exception>
    LogStart? Start { get; }

    /// <summary>A segment that has a record and a file of full length, usually the last one. Null when no such note was written.</summary>
    /// <exception cref="InvalidDataException">The note is damaged.</exception>
    uint? Last { get; }

    /// <summary>The size of all files.</summary>
    long Bytes { get; }

    /// <summary>Replaces <see cref="Start"/>. A crash leaves the old one or the new one. Called by one thread at a time.</summary>
    void SetStart(LogStart start);

    /// <summary>Replaces <see cref="Last"/>. A crash leaves the old one or the new one.</summary>
    void SetLast(uint segment);

    /// <summary>The files of earlier runs, in any order.</summary>
    IReadOnlyList<ILogFile> Open();

    /// <summary>A new and empty file.</summary>
    ILogFile Create();
}

/// <summary>One file of the log. It is written by one thread, and read by any.</summary>
internal interface ILogFile : IDisposable
{
    /// <summary>For messages.</summary>
    string Name { get; }

    long Length { get; }

    /// <summary>The unit in which the operating system caches the file.</summary>
    int PageBytes { get; }

    /// <summary>Replaces the bytes from <paramref name="offset"/> on. The file grows when it is too short. A crash may leave any part of the new bytes.</summary>
    /// <remarks>The bytes after the new ones may become zeros.</remarks>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Returns how many bytes there were.</summary>
    /// <exception cref="ObjectDisposedException">The file was deleted.</exception>
    int Read(long offset, Span<byte> bytes);

    /// <summary>Adds zeros to a file that is shorter than <paramref name="length"/>. They need not take space on the disk.</summary>
    void Extend(long length);

    /// <summary>Closes and removes the file. A crash may bring it back.</summary>
    void Delete();
}

/// <summary>The beginning of the part of the log that is in use.</summary>
/// <param name="First">The first segment with entries that are in use. Segments with lower numbers may be written over.</param>
/// <param name="From">The tables have everything that was written before this place.</param>
internal readonly record struct LogStart(uint First, LogPlace From);

/// <summary>A place in the log: the number of a segment, and the offset in its file.</summary>
internal readonly record struct LogPlace(ulong Value) : IComparable<LogPlace>
{
    public LogPlace(uint segment, uint offset) : this(((ulong)segment << 32) | offset)
    {
    }

    public uint Segment => (uint)(Value >> 32);

    public uint Offset => (uint)Value;

    public static LogPlace operator +(LogPlace place, int bytes) => new(place.Segment, checked(place.Offset + (uint)bytes));

    public int CompareTo(LogPlace other) => Value.CompareTo(other.Value);

    public override string ToString() => FormattableString.Invariant($"{Segment}:{Offset}");
}
