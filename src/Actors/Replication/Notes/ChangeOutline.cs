using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>What one replica says about the changes since a cut, before their rows are read.</summary>
/// <param name="Cleared">The deleted ranges. All rows that they have now are among the changed ones.</param>
/// <param name="HasRows">False when no row has changed.</param>
internal sealed record ChangeOutline(KeyRange[] Cleared, bool HasRows)
{
    /// <summary>A replica's notes may begin before the cut. So its rows fit only its own <see cref="Cleared"/>, or equal ones.</summary>
    public UInt128 Fingerprint => XxHash128.HashToUInt128((this with { HasRows = true }).Encode());

    /// <summary>Null for the empty answer of a replica that lacks the notes.</summary>
    public static ChangeOutline? Decode(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return bytes.IsEmpty ? null : new ChangeOutline(KeyRange.ReadAll(ref r), r.Bool());
    }

    public byte[] Encode()
    {
        var w = new ByteWriter();
        KeyRange.WriteAll(w, Cleared);
        w.Bool(HasRows);
        return w.ToArray();
    }
}
