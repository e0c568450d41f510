using Actors.Wire;

namespace Actors.Replication.StateTransfer;

/// <summary>How many bytes the two cursors of a chunk share with its first and its last key.</summary>
/// <remarks>A long key would not fit one message three times. So such a chunk is sent with only the ends of its cursors.</remarks>
internal readonly record struct SharedPrefixes(int At, int Next)
{
    /// <summary>With its other fields, such a chunk fits the default frame of Akka.Remote.</summary>
    private const int MaxPlainBytes = 124_000;

    /// <summary>Null for a chunk that fits a message as it is.</summary>
    public static SharedPrefixes? Of(StateChunk chunk)
    {
        var next = chunk.Next?.Key ?? default;
        var bytes = chunk.At.Key.Length + next.Length + chunk.Pieces.Sum(StateRange.SizeOf);
        if (bytes <= MaxPlainBytes || chunk.Pieces is not [var first, ..])
            return null;
        return new(chunk.At.Key.Span.CommonPrefixLength(first.Key.Span), next.Span.CommonPrefixLength(chunk.Pieces[^1].Key.Span));
    }

    public StateChunk RemoveFrom(StateChunk chunk) => chunk with
    {
        At = chunk.At with { Key = chunk.At.Key[At..] },
        Next = chunk.Next is { } next ? next with { Key = next.Key[Next..] } : null,
        Compressed = null,
    };

    /// <exception cref="MalformedException">The chunk has no keys of these lengths.</exception>
    public StateChunk AddTo(StateChunk chunk) => chunk with
    {
        At = WithPrefix(chunk.At, At, chunk.Pieces is [var first, ..] ? first.Key : default),
        Next = chunk.Next is { } next ? WithPrefix(next, Next, chunk.Pieces is [.., var last] ? last.Key : default) : null,
    };

    private static StateCursor WithPrefix(StateCursor cursor, int length, ReadOnlyMemory<byte> key)
    {
        if (length < 0 || length > key.Length)
            throw new MalformedException($"a cursor shares {length} bytes with a key of {key.Length}");
        return cursor with { Key = (byte[])[.. key.Span[..length], .. cursor.Key.Span] };
    }
}
