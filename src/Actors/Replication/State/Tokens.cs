using System.Buffers.Binary;
using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>An idempotency token and the record of its reply.</summary>
/// <param name="Token">The token.</param>
/// <param name="Record">The reply.</param>
/// <param name="Age">How long ago it was used, in milliseconds. The log times of two groups may differ by days.</param>
internal readonly record struct KeptToken(ReadOnlyMemory<byte> Token, ReadOnlyMemory<byte> Record, long Age);

/// <summary>Idempotency tokens and the commands that were applied under them, for all clients. They are replicated state, and only entries change them.</summary>
/// <remarks>
/// A token outlives sessions and nodes, so a request that is repeated through another node with the same token is not applied twice. It is forgotten after a set log time,
/// and never earlier. When there is no room, new tokens are refused.
/// </remarks>
internal sealed class Tokens(StateSpace space)
{
    /// <summary>A record begins with the hash of its command.</summary>
    private const int HashBytes = 16;

    private const int ReadAhead = 64;

    /// <summary>The answer to a repetition of a write that a restored backup may lack.</summary>
    public static readonly StoredRefusal MayBeUndone = new(
        "a restore may have undone the write with this idempotency token: read the data, and use a new token if the write is missing",
        TextPosition.End);

    /// <summary>Takes the place of the reply. The text is not stored, so that the record does not grow.</summary>
    private static readonly Applied InDoubt = new(Outcome.Unknown, default, 0, "");

    /// <summary>The first rows of the ages, so that a command needs no scan. Each other change among these rows empties it.</summary>
    private readonly Queue<KeyValuePair<byte[], byte[]>> _oldest = new();

    /// <summary>The number of tokens that are remembered.</summary>
    public long Count { get; private set; }

    /// <summary>The bytes of the state that the tokens take.</summary>
    public long Bytes { get; private set; }

    /// <summary>The log time at which the oldest token was used. Only valid when there is a token.</summary>
    public long OldestFrom => TimeOf(space.ScanFull([StateSpace.TokenAgeSpace], [StateSpace.TokenAgeSpace + 1]).First().Key);

    /// <summary>True when a record ends with the key of its age, so that the deletion of a shard key finds both rows.</summary>
    private bool NamesAges => space is { LibraryLevel: >= GroupLevel.ShardKeyDeletions, Backlog.Rows.MayHaveEffects: true };

    /// <summary>The reply to the command that was applied under <paramref name="token"/>. The outcome is TokenReused if that was another command, and the result is null if the token is new.</summary>
    public Applied? Find(ReadOnlySpan<byte> token, ReadOnlySpan<byte> command)
    {
        if (space.GetFull(Key(token)) is not { } record)
            return null;
        var reader = new ByteReader(record);
        if (reader.UInt128() != XxHash128.HashToUInt128(command))
            return new Applied(Outcome.TokenReused, default, 0, "the idempotency token was used before with another command");
        var reply = Applied.Read(ref reader);
        return reply.Outcome is Outcome.Unknown ? reply with { Error = MayBeUndone.Text } : reply;
    }

    /// <summary>True for the answer that <see cref="Doubt"/> leaves.</summary>
    public static bool IsInDoubt(Outcome outcome, string error) => outcome is Outcome.Unknown && MayBeUndone.Matches(error);

    /// <summary>Remembers the result of the command under <paramref name="token"/>.</summary>
    public void Store(ReadOnlySpan<byte> token, ReadOnlySpan<byte> command, in Applied reply, long index, long timestamp)
    {
        var writer = new ByteWriter();
        writer.UInt128(XxHash128.HashToUInt128(command));
        reply.Write(writer);
        if (NamesAges)
            writer.Raw(AgeKey(timestamp, index));
        space.Set(Key(token), writer.ToArray());
        space.Set(AgeKey(timestamp, index), token.ToArray());
        Count++;
        Bytes += BytesOf(token.Length, writer.Length);
    }

    /// <summary>Remembers a result that another group has reached. A known token stays, and only takes over a doubt.</summary>
    public void Keep(KeptToken kept, long timestamp, long index)
    {
        var token = kept.Token.ToArray();
        if (space.GetFull(Key(token)) is { } known)
        {
            // This group had the token before a restore, which has reviewed it only at its owner.
            if (ReplyIn(kept.Record).Outcome is Outcome.Unknown)
                Replace(Key(token), known, InDoubt);
            return;
        }

        _oldest.Clear();
        var age = AgeKey(Math.Max(0, timestamp - kept.Age), index);
        var record = NamesAges ? [.. kept.Record.Span[..ReplyLength(kept.Record)], .. age] : kept.Record.ToArray();
        space.Set(Key(token), record);
        space.Set([.. age, .. token], token);      // one entry may bring many tokens
        Count++;
        Bytes += BytesOf(token.Length, record.Length);
    }

    /// <summary>The tokens after the one with the key <paramref name="after"/>, in the order of their use. With an empty key, all tokens.</summary>
    /// <param name="space">The state.</param>
    /// <param name="after">A key that an earlier call has returned.</param>
    /// <param name="timestamp">The present log time.</param>
    public static IEnumerable<(byte[] Key, KeptToken Token)> After(StateSpace space, byte[] after, long timestamp)
    {
        foreach (var (key, token) in space.ScanFull(after.Length > 0 ? [.. after, 0] : [StateSpace.TokenAgeSpace], [StateSpace.TokenAgeSpace + 1]))
            yield return (key, new KeptToken(token, space.GetFull(Key(token))!, Math.Max(0, timestamp - TimeOf(key))));
    }

    /// <summary>Forgets tokens older than <paramref name="deadline"/> (log time). It removes at most two in each call, so that no entry takes long.</summary>
    /// <remarks>Call it outside of a command, because it remembers rows that an undone command would change.</remarks>
    public void Expire(long deadline)
    {
        for (var removed = 0; removed < 2 && TryPeekOldest(out var age) && TimeOf(age.Key) < deadline; removed++)
            Remove(_oldest.Dequeue());
    }

    /// <inheritdoc cref="ApplyContext.ForgetTokens"/>
    public byte[]? Forget(byte[] from, byte[]? to, int limit)
    {
        _oldest.Clear();
        var rows = space.ScanFull(Key(from), EndKey(to)).Take(limit).ToList();
        foreach (var (key, record) in rows)
        {
            byte[] token = key[1..], age = record[ReplyLength(record)..];
            if (age.Length == 0)
                continue;       // it is of an earlier level, and only a scan of all tokens would find its age
            var isStoredHere = space.GetFull(age).AsSpan().SequenceEqual(token);
            Remove(new(isStoredHere ? age : [.. age, .. token], token));
        }

        return rows.Count == limit ? [.. rows[^1].Key.AsSpan(1), 0] : null;
    }

    /// <summary>Replaces the replies of some tokens by <see cref="IQuotesData.WithoutData"/>.</summary>
    /// <param name="machine">The state machine.</param>
    /// <param name="from">The first token; empty at the beginning.</param>
    /// <param name="count">The number of tokens.</param>
    /// <returns>The next token; empty when there is none.</returns>
    public byte[] Shorten(IQuotesData machine, ReadOnlySpan<byte> from, int count)
    {
        var records = space.ScanFull(Key(from), [StateSpace.TokenSpace + 1]).Take(count + 1).ToList();
        foreach (var (key, record) in records.Take(count))
            Replace(key, record, machine.WithoutData(ReplyIn(record)));
        return records.Count > count ? records[count].Key[1..] : [];
    }

    /// <summary>Puts the writes after a revision in doubt, for some tokens of a range. Refusals stay.</summary>
    /// <remarks>A doubt never ends, because a later backup has higher revisions and still lacks the write.</remarks>
    /// <returns>Where to continue; empty when it has found no token.</returns>
    public byte[] Doubt(byte[] from, byte[]? to, long saved, int count)
    {
        var records = space.ScanFull(Key(from), EndKey(to)).Take(count).ToList();
        foreach (var (key, record) in records)
        {
            if (ReplyIn(record) is { Outcome: Outcome.Ok } reply && reply.Index > saved)
                Replace(key, record, InDoubt);
        }

        return records.Count == 0 ? [] : [.. records[^1].Key.AsSpan(1), 0];
    }

    /// <summary>Loads the number of tokens and their size from <paramref name="record"/>, which <see cref="Encode"/> made. Without a record, it reads all tokens.</summary>
    public void Load(byte[]? record)
    {
        if (record is not null)
        {
            var reader = new ByteReader(record);
            (Count, Bytes) = (reader.Int64(), reader.Int64());
            return;
        }

        foreach (var (key, value) in space.ScanFull([StateSpace.TokenSpace], [StateSpace.TokenAgeSpace + 1]))
        {
            Count += key[0] == StateSpace.TokenAgeSpace ? 1 : 0;
            Bytes += key.Length + value.Length;
        }
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(16);
        writer.Int64(Count);
        writer.Int64(Bytes);
        return writer.ToArray();
    }

    private static long TimeOf(byte[] ageKey) => BinaryPrimitives.ReadInt64BigEndian(ageKey.AsSpan(1));

    // A new token comes after all others, because the time and the index of a log only grow.
    private bool TryPeekOldest(out KeyValuePair<byte[], byte[]> age)
    {
        if (_oldest.Count == 0)
        {
            foreach (var row in space.ScanFull([StateSpace.TokenAgeSpace], [StateSpace.TokenAgeSpace + 1]).Take(ReadAhead))
                _oldest.Enqueue(row);
        }

        return _oldest.TryPeek(out age);
    }

    private void Remove(KeyValuePair<byte[], byte[]> age)
    {
        var token = age.Value;
        var recordBytes = space.GetFull(Key(token))!.Length;
        Count--;
        Bytes -= BytesOf(token.Length, recordBytes);
        space.Set(age.Key, null, token.Length);
        space.Set(Key(token), null, recordBytes);
    }

    private void Replace(byte[] key, byte[] record, in Applied reply)
    {
        var writer = new ByteWriter(record.Length);
        writer.Raw(record.AsSpan(..HashBytes));
        reply.Write(writer);
        writer.Raw(record.AsSpan(ReplyLength(record)));
        if (writer.Written.SequenceEqual(record))
            return;
        space.Set(key, writer.ToArray());
        Bytes += writer.Length - record.Length;
    }

    private static Applied ReplyIn(ReadOnlyMemory<byte> record)
    {
        var reader = new ByteReader(record[HashBytes..]);
        return Applied.Read(ref reader);
    }

    private static int ReplyLength(ReadOnlyMemory<byte> record)
    {
        var reader = new ByteReader(record);
        reader.UInt128();
        Applied.Read(ref reader);
        return record.Length - reader.Remaining;
    }

    // A token takes two keys: one letter and the token, with the record as value, and 17 bytes and the token again.
    private static int BytesOf(int token, int record) => 1 + token + record + 17 + token;

    private static byte[] Key(ReadOnlySpan<byte> token) => [StateSpace.TokenSpace, .. token];

    private static byte[] EndKey(byte[]? token) => token is null ? [StateSpace.TokenSpace + 1] : Key(token);

    private static byte[] AgeKey(long timestamp, long index)
    {
        var key = new byte[17];
        key[0] = StateSpace.TokenAgeSpace;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(1), timestamp);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(9), index);
        return key;
    }
}
