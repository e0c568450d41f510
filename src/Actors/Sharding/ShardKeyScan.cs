using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>Asks a shard for its shard keys from a position on.</summary>
/// <remarks>Each shard says where the scan continues, perhaps in the next shard. So no hand-over can hide or repeat a key.</remarks>
/// <param name="From">Empty at the beginning of the keyspace.</param>
internal sealed record ShardKeyScan(byte[] From, int Limit)
{
    /// <inheritdoc cref="IKeyspace.ListShardKeysAsync"/>
    public static async Task<ShardKeyPage> ListAsync(Keyspace keyspace, string? from, int limit, CancellationToken cancellation)
    {
        var position = Paging.StartOf(from, limit);
        var keys = new List<ReadOnlyMemory<byte>>();
        do
        {
            var scan = new ShardKeyScan(position, limit - keys.Count);
            var reply = await Cancellable.RunAsync(() => scan.SendAsync(keyspace), cancellation).ConfigureAwait(false);
            if (reply.Outcome is not Outcome.Ok)
                throw new OperationFailedException(reply.Outcome, $"keyspace '{keyspace.Name}' cannot list its shard keys: {reply.Error}");
            position = ReadAnswer(reply.Payload, keys);
        }
        while (position.Length > 0 && keys.Count < limit);

        return new ShardKeyPage(keys, Paging.CursorOf(position));
    }

    /// <summary>The first shard key from a place on, if the shard of that place has one and answers.</summary>
    public static async Task<List<ReadOnlyMemory<byte>>> FirstAsync(Keyspace keyspace, byte[] from)
    {
        var keys = new List<ReadOnlyMemory<byte>>();
        var reply = await new ShardKeyScan(from, Limit: 1).SendAsync(keyspace).ConfigureAwait(false);
        if (reply.Outcome is Outcome.Ok)
            ReadAnswer(reply.Payload, keys);
        return keys;
    }

    /// <exception cref="MalformedException">The bytes are not such a query.</exception>
    public static ShardKeyScan Decode(ReadOnlySpan<byte> query)
    {
        var reader = new ByteReader(query[1..].ToArray());
        return new ShardKeyScan(reader.Block().ToArray(), Paging.ReadLimit(ref reader));
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(ShardRequest.ShardKeys);
        writer.Block(From);
        writer.Int32(Limit);
        return writer.ToArray();
    }

    /// <summary>The answer is the next position, which is empty at the end of the keyspace, and then each key as a block.</summary>
    /// <remarks>It reads one row of each shard key, and seeks past the others.</remarks>
    public byte[] Answer(IStateReader state, PlaceOrder order, PlaceRange served)
    {
        var keys = new ByteWriter();
        var position = From;
        for (var count = 0; state.Scan(position, served.To).FirstOrDefault().Key is { } row; count++)
        {
            if (count == Limit || keys.Length >= Paging.AnswerBytes)
                return AnswerWith(position, keys);
            var length = order.SpaceLengthIn(row);
            if (length < 0)
            {
                position = [.. row, 0];     // a write through IKeyspace.Keys has a place, but no shard key
                continue;
            }

            keys.Block(order.ShardKeyIn(row.AsSpan(0, length)));
            position = PlaceRange.Under(row[..length]).To!;
        }

        return AnswerWith(served.To, keys);
    }

    private static byte[] AnswerWith(byte[]? next, ByteWriter keys)
    {
        var answer = new ByteWriter();
        answer.Block(next);
        answer.Raw(keys.Written);
        return answer.ToArray();
    }

    private static byte[] ReadAnswer(ReadOnlyMemory<byte> answer, List<ReadOnlyMemory<byte>> keys)
    {
        var reader = new ByteReader(answer);
        var next = reader.Block().ToArray();
        while (reader.Remaining > 0)
            keys.Add(reader.Block());
        return next;
    }

    private Task<GroupReply> SendAsync(Keyspace keyspace) =>
        keyspace.SendAsync(From, null, (shard, left) => shard.TryQueryAsync(Encode(), timeout: left));
}
