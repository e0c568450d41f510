using Actors.Wire;

namespace Actors.Replication;

/// <summary>The content of a release that lets the replicas note their changes from its cut on.</summary>
/// <param name="Kept">The earlier cuts that are still needed. Cuts after the first one stay too, because they may be in use.</param>
internal sealed record NoteOrder(IReadOnlyList<UInt128> Kept)
{
    private const int CutBytes = 16;

    /// <summary>Null for a release without an order. The content comes from the log, so no content is a failure.</summary>
    public static NoteOrder? In(ReadOnlyMemory<byte> content)
    {
        if (content.IsEmpty)
            return null;
        var kept = new List<UInt128>();
        for (var r = new ByteReader(content[1..]); r.Remaining >= CutBytes;)
            kept.Add(r.UInt128());
        return new NoteOrder(kept);
    }

    public byte[] Encode()
    {
        var w = new ByteWriter();
        w.Byte(1);
        foreach (var cut in Kept)
            w.UInt128(cut);
        return w.ToArray();
    }
}
