using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>All keys and values of a keyspace, which a <see cref="KeyValueClient"/> sees as one group. The key in each request decides where the request goes.</summary>
/// <remarks>Keys with the same place share a space. So a key is stored once, under its place: first the place, and then the key itself.</remarks>
internal sealed class KeyspaceKeys(Keyspace keyspace) : IReplicatedGroup, IHasShardKeys
{
    public GroupId Id => new(keyspace.Name);

    public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null)
    {
        var steps = TransactionCodec.IsTransaction(command.Span) ? TransactionCodec.Read(command) : null;
        if (steps is not null && Refusal(steps) is { } refused)
            return Task.FromResult(refused);
        var key = steps is null ? KeyValueCodec.ReadCommand(command.Span).Key : steps[0].Key.Span;
        return SendAsync(key, command, timeout, (group, request, left) => group.SubmitOwnedAsync(request, token, left));
    }

    public byte[] ShardKeyOf(ReadOnlySpan<byte> key) => (ShardKey.TryGet(key, keyspace.Order.Parts, out var part) ? part : key).ToArray();

    public Task<GroupReply> TryQueryAsync(ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null)
        => mode is ReadMode.Near && keyspace.AskHolder is { } ask && KeyValueCodec.ReadQuery(query.Span) is { Op: KeyValueOp.Get } get && keyspace.NearOf(get.Key) is not null
            ? ask(query.ToArray(), timeout)
            : QueryHereAsync(query, mode, timeout);

    /// <summary>Answers a near read as the holder of its key. Any thread may call <paramref name="complete"/>.</summary>
    public async Task AnswerNearAsync(ReadOnlyMemory<byte> query, TimeSpan? timeout, Action<GroupReply> complete) => complete(await QueryHereAsync(query, ReadMode.Near, timeout).ConfigureAwait(false));

    private Task<GroupReply> QueryHereAsync(ReadOnlyMemory<byte> query, ReadMode mode, TimeSpan? timeout)
    {
        var parsed = KeyValueCodec.ReadQuery(query.Span);
        if (parsed.Op is KeyValueOp.Get && mode is ReadMode.Near && keyspace.NearOf(parsed.Key) is { } near)
            return near.GetAsync(parsed.Key.ToArray(), left => TryQueryAsync(query, ReadMode.Linearizable, left), timeout);
        if (parsed.Op is not KeyValueOp.Scan)
            return SendAsync(parsed.Key, query, timeout, (group, request, left) => group.TryQueryAsync(request, mode, left));
        if (ShardKey.TryGetCommon(parsed.Prefix, keyspace.Order.Parts, out _))
            return SendAsync(parsed.Prefix, query, timeout, (group, request, left) => group.TryQueryAsync(request, mode, left));
        if (parsed.After.Length > 0 && !ShardKey.TryGet(parsed.After, keyspace.Order.Parts, out _))
            return Task.FromResult(TooFewParts(parsed.After));
        var range = keyspace.Order.RangeOf(parsed.Prefix);
        return ScanAsync(new ScanShard(parsed.After.Length > 0 ? PlaceAfter(parsed.After) : range.From, range.To, parsed.Prefix.ToArray(), parsed.Limit, parsed.KeysOnly), mode, timeout);
    }

    public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchAsync(prefix, after, withPositions: false, cancellation);

    public IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchAsync(prefix, after, withPositions: true, cancellation);

    private IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, bool withPositions, CancellationToken cancellation)
        => ShardKey.TryGetCommon(prefix.Span, keyspace.Order.Parts, out var shardKey)
            ? keyspace.WatchAsync(keyspace.Order.PlaceOf(shardKey), prefix, after, withPositions, cancellation)
            : throw new ArgumentException($"the keys that begin with {KeyValueText.Describe(prefix.Span)} are in several shards, and a revision is of one: watch the keyspace itself", nameof(prefix));

    private Task<GroupReply> SendAsync(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> request, TimeSpan? timeout, Func<IReplicatedGroup, byte[], TimeSpan?, Task<GroupReply>> send)
    {
        if (!ShardKey.TryGet(key, keyspace.Order.Parts, out var shardKey))
            return Task.FromResult(TooFewParts(key));
        var space = keyspace.Order.PlaceOf(shardKey);
        var inSpace = ShardRequest.In(space, request.Span);
        return keyspace.SendAsync(space, timeout, (group, left) => send(group, inSpace, left));
    }

    private GroupReply? Refusal(List<TransactionStep> steps) =>
        steps.DistinctBy(step => ShardKeyOf(step.Key.Span), BytesComparer.Instance).ToList() switch
        {
            [] => KeyValueLimits.Refusal(steps),
            [var one, var other, ..] => new GroupReply(Outcome.Failed, default, 0, default,
                $"keys {KeyValueText.Describe(one.Key.Span)} and {KeyValueText.Describe(other.Key.Span)} have different shard keys "
                + $"in keyspace '{keyspace.Name}': a transaction needs the same one for all its keys"),
            _ => null,
        };

    private GroupReply TooFewParts(ReadOnlySpan<byte> key) => new(Outcome.Failed, default, 0, default, keyspace.TooFewParts(key));

    private byte[] PlaceAfter(ReadOnlySpan<byte> key) => ShardKey.TryGet(key, keyspace.Order.Parts, out var shardKey) ? [.. keyspace.Order.PlaceOf(shardKey), .. key, 0] : [];

    /// <summary>Reads shard after shard until a page has an entry. Each shard says where the next one begins, so a scan is whole whatever ranges are handed over meanwhile.</summary>
    public async Task<GroupReply> ScanAsync(ScanShard scan, ReadMode mode, TimeSpan? timeout)
    {
        var (limit, start) = (timeout ?? keyspace.Timeout, keyspace.Time.GetTimestamp());
        var age = TimeSpan.Zero;        // the page also says that the shards before it have no such keys
        while (true)
        {
            var query = scan.Encode();
            var reply = await keyspace.SendAsync(scan.From.ToArray(), timeout, (group, left) => group.TryQueryAsync(query, mode, left)).ConfigureAwait(false);
            if (reply.Outcome is not Outcome.Ok)
                return reply;
            age = reply.Age > age ? reply.Age : age;
            var (next, page) = Split(reply.Payload);
            if (next.IsEmpty || !KeyValueCodec.IsEmptyPage(page.Span))
                return reply with { Payload = next.IsEmpty ? page : KeyValueCodec.WithMore(page), Age = age };
            if (keyspace.Time.GetElapsedTime(start) > limit)
                return new GroupReply(Outcome.Unavailable, default, 0, default, $"no key that begins with {KeyValueText.Describe(scan.Prefix.Span)} was found within {limit.TotalSeconds} s, and not all shards are read: a prefix with the whole shard key reads only one");
            scan = scan with { From = next };
        }
    }

    private static (ReadOnlyMemory<byte> Next, ReadOnlyMemory<byte> Page) Split(ReadOnlyMemory<byte> reply)
    {
        var next = new ByteReader(reply).Block();
        return (next, reply[(4 + next.Length)..]);
    }
}
