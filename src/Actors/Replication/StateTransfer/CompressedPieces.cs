using System.IO.Compression;
using Actors.Wire;

namespace Actors.Replication.StateTransfer;

/// <summary>The pieces of a chunk in the layout of <see cref="StateRange.Write"/>, compressed with Brotli.</summary>
/// <param name="Length">Their size without compression.</param>
/// <param name="Bytes">The compressed bytes.</param>
internal sealed record CompressedPieces(int Length, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Twice the largest <see cref="GroupSettings.TransferChunkBytes"/>, because a long key may exceed that.</summary>
    public const int MaxLength = 128 << 10;

    /// <summary>Null when compression saves less than an eighth.</summary>
    public static CompressedPieces? Of(IReadOnlyList<StatePiece> pieces)
    {
        var plain = new ByteWriter(4096);
        StateRange.Write(plain, pieces);
        if (plain.Length > MaxLength)
            return null;
        var bytes = new byte[plain.Length / 8 * 7];
        return BrotliEncoder.TryCompress(plain.Written, bytes, out var written, quality: 1, window: 18)
            ? new CompressedPieces(plain.Length, bytes.AsMemory(0, written))
            : null;
    }

    public static CompressedPieces Read(ref ByteReader reader) => new(reader.Int32(), reader.Block());

    public void Write(ByteWriter writer)
    {
        writer.Int32(Length);
        writer.Block(Bytes.Span);
    }

    /// <exception cref="MalformedException">The bytes are not pieces of this length, or the length is over the limit.</exception>
    public StatePiece[] Decompress()
    {
        if (Length is < 0 or > MaxLength)
            throw new MalformedException($"a compressed chunk claims {Length} bytes, and the limit is {MaxLength}");
        var plain = new byte[Length];
        if (!BrotliDecoder.TryDecompress(Bytes.Span, plain, out var written) || written != Length)
            throw new MalformedException($"a compressed chunk does not have the {Length} bytes that it claims");
        var reader = new ByteReader(plain);
        return StateRange.Read(ref reader);
    }
}
