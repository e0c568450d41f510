using System.Collections;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Reassembles one large entry from its parts, which may come in any order and more than once.</summary>
internal sealed class IncomingEntry
{
    private readonly BitArray _held = new(0);
    private byte[] _frame = [];

    /// <summary>See <see cref="PartsHeld.Bitmap"/>.</summary>
    public byte[] Bitmap()
    {
        var bitmap = new byte[(_held.Length + 7) / 8];
        _held.CopyTo(bitmap, 0);
        return bitmap;
    }

    /// <summary>Returns the entry with its last part, and is empty again. The log checks the entry's hash.</summary>
    public LogEntry? Add(EntryPart part)
    {
        if (part.Bytes.IsEmpty)
            return null;
        if (part.EntryBytes != _frame.Length)
            Reset(part.EntryBytes);
        part.Bytes.CopyTo(_frame.AsMemory(part.Ordinal * EntryPart.MaxBytes));
        _held[part.Ordinal] = true;
        if (!_held.HasAllSet())
            return null;
        var frame = _frame;
        Reset(0);
        try
        {
            return LogEntry.FromFrame(frame);
        }
        catch (MalformedException)
        {
            return null;        // damaged on the way; the empty bitmap asks for all parts again
        }
    }

    private void Reset(int entryBytes)
    {
        _frame = new byte[entryBytes];
        _held.Length = EntryPart.CountFor(entryBytes);
        _held.SetAll(false);
    }
}
