using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>A part of an entry that is too large for one message. See <see cref="Append.Part"/>.</summary>
/// <param name="EntryBytes">The length of the whole entry.</param>
/// <param name="Ordinal">The place among the entry's parts, from 0.</param>
/// <param name="Bytes">Empty in a probe, which only asks for <see cref="PartsHeld"/>.</param>
internal sealed record EntryPart(int EntryBytes, int Ordinal, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Small enough that a link of 1 Mbit/s delivers a part within half of the default election time-out.</summary>
    public const int MaxBytes = 16 << 10;

    /// <summary>Fits a frame with the rest of its message. Only a group that runs once has larger entries.</summary>
    public const int MaxWholeEntryBytes = 112 << 10;

    public static bool IsNeededFor(in LogEntry entry) => entry.Bytes > MaxWholeEntryBytes;

    public static int CountFor(int entryBytes) => (entryBytes + MaxBytes - 1) / MaxBytes;

    public static EntryPart Of(in LogEntry entry, int ordinal) =>
        new(entry.Bytes, ordinal, entry.Frame.Slice(ordinal * MaxBytes, LengthOf(entry.Bytes, ordinal)));

    /// <exception cref="MalformedException">The entry's length is impossible, or the part does not fit its place.</exception>
    public static EntryPart Read(ref ByteReader reader)
    {
        var (entryBytes, ordinal, bytes) = (reader.Int32(), reader.Int32(), reader.Block());
        if (entryBytes is < LogEntry.HeaderBytes or > LogEntry.MaxBytes)
            throw new MalformedException($"an entry claims {entryBytes} bytes; it may have {LogEntry.HeaderBytes} to {LogEntry.MaxBytes}");
        var exists = ordinal >= 0 && ordinal < CountFor(entryBytes);
        if (!exists || (!bytes.IsEmpty && bytes.Length != LengthOf(entryBytes, ordinal)))
            throw new MalformedException($"a log entry of {entryBytes} bytes has no part {ordinal} of {bytes.Length} bytes");
        return new EntryPart(entryBytes, ordinal, bytes);
    }

    public void Write(ByteWriter writer)
    {
        writer.Int32(EntryBytes);
        writer.Int32(Ordinal);
        writer.Block(Bytes.Span);
    }

    private static int LengthOf(int entryBytes, int ordinal) => Math.Min(MaxBytes, entryBytes - (ordinal * MaxBytes));
}

/// <summary>Follower → sender: the selective acknowledgement of an <see cref="EntryPart"/>. It promises nothing durable.</summary>
/// <param name="Number">The number of the message that is answered.</param>
/// <param name="Index">The index of the entry.</param>
/// <param name="IsWhole">True when the follower's log has the entry.</param>
/// <param name="Bitmap">Until then, one bit for each part.</param>
internal sealed record PartsHeld(
    GroupId Group, Epoch Epoch, MemberId From, long Number, long Index, bool IsWhole, ReadOnlyMemory<byte> Bitmap)
    : ReplicaMessage(Group, Epoch, From)
{
    public bool Has(int ordinal) => ordinal / 8 < Bitmap.Length && (Bitmap.Span[ordinal / 8] & (1 << (ordinal % 8))) != 0;
}
