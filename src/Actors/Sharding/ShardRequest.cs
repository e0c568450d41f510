using Actors.Replication;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The requests that a <see cref="ShardMachine"/> understands. Each begins with its kind.</summary>
/// <remarks>These layouts are in the log of released versions, so a changed layout gets a new kind. No request of a key-value machine begins with the same number.</remarks>
internal static class ShardRequest
{
    /// <summary>A command or query to the user's state machine: the space that it sees (a block), and the request itself.</summary>
    public const byte InSpace = 128;

    /// <summary>A query for the keys of all spaces; see <see cref="ScanShard"/>.</summary>
    public const byte Scan = 129;

    /// <summary>A query for the place that divides the shard's data into two halves. The answer is empty when all keys have the same place.</summary>
    public const byte Middle = 130;

    /// <summary>A query for the place that divides the shard's latest writes. The answer is empty when no place does; see <see cref="WriteSample"/>.</summary>
    public const byte MiddleOfWrites = 131;

    /// <summary>A query for the shard keys that have rows; see <see cref="ShardKeyScan"/>.</summary>
    public const byte ShardKeys = 132;

    public static byte[] In(ReadOnlySpan<byte> space, ReadOnlySpan<byte> request)
    {
        var writer = new ByteWriter(1 + 4 + space.Length + request.Length);
        writer.Byte(InSpace);
        writer.Block(space);
        writer.Raw(request);
        return writer.ToArray();
    }

    public static CommandRejectedException Unknown(byte kind) => new($"the shard does not know the request kind {kind}; its node may have an older program");
}

/// <summary>Asks a shard of keys and values for the next page of all keys that begin with <see cref="Prefix"/>, in the order of their places.</summary>
/// <param name="From">The first place; empty at the beginning.</param>
/// <param name="To">The place at which the scan ends; null for the end of the keyspace.</param>
/// <param name="Prefix">The beginning of the keys.</param>
/// <param name="Limit">The largest number of entries.</param>
/// <param name="KeysOnly">Leaves the values out.</param>
internal sealed record ScanShard(ReadOnlyMemory<byte> From, byte[]? To, ReadOnlyMemory<byte> Prefix, int Limit, bool KeysOnly)
{
    public byte[] Encode()
    {
        var writer = new ByteWriter(32 + From.Length + Prefix.Length);
        writer.Byte(ShardRequest.Scan);
        writer.Block(From.Span);
        writer.Block(To);
        writer.Block(Prefix.Span);
        writer.Int32(Limit);
        writer.Bool(KeysOnly);
        return writer.ToArray();
    }

    /// <exception cref="MalformedException">The bytes are not such a query.</exception>
    public static ScanShard Decode(ReadOnlySpan<byte> query)
    {
        var reader = new ByteReader(query[1..].ToArray());
        return new ScanShard(reader.Block(), reader.Block().ToArray() is { Length: > 0 } to ? to : null, reader.Block(), reader.Int32(), reader.Bool());
    }
}
