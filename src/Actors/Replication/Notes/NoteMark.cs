using Actors.Wire;

namespace Actors.Replication;

/// <summary>A place in the <see cref="StoredNotes"/> of a replica: how many rows, runs and bytes come before it.</summary>
internal readonly record struct NotePlace(long Row, long Runs, long Bytes)
{
    public const int EncodedBytes = 3 * sizeof(long);

    public static NotePlace Read(ref ByteReader r) => new(r.Int64(), r.Int64(), r.Int64());

    public void Write(ByteWriter w)
    {
        w.Int64(Row);
        w.Int64(Runs);
        w.Int64(Bytes);
    }
}

/// <summary>The notes from this place on have each key that has changed since the cut of a backup.</summary>
/// <remarks>Only a replica that has applied the release of the cut has its mark. So the state descends from that cut.</remarks>
internal readonly record struct NoteMark(UInt128 Cut, NotePlace Place);
