using System.Buffers.Binary;
using System.Security.Cryptography;
using Actors.Replication;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>Names a request, so that it counts once.</summary>
/// <param name="Time">When a call has begun, in milliseconds since 1970; 0 for a token.</param>
/// <param name="Value">Random for a call, and the hash of a token.</param>
internal readonly record struct RequestId(long Time, UInt128 Value)
{
    public bool IsToken => Time == 0;

    public static RequestId New() => new(
        DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), new UInt128((ulong)Random.Shared.NextInt64(), (ulong)Random.Shared.NextInt64()));

    public static RequestId OfToken(ReadOnlySpan<byte> token) => new(Time: 0, BitConverter.ToUInt128(SHA256.HashData(token)));

    public static RequestId Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new RequestId(BinaryPrimitives.ReverseEndianness(reader.Int64()), reader.UInt128());
    }

    /// <summary>These bytes are in the order of the times.</summary>
    public byte[] Encode() => [.. Cells.BytesOf(Time), .. BitConverter.GetBytes(Value)];
}

/// <summary>The stored answers to requests, and their expiry.</summary>
internal sealed class Receipts
{
    /// <summary>The only field of an erased answer. It tells that the request has run, and nothing else.</summary>
    public const int ErasedField = 11;

    /// <summary>An answer with one of these fields was given to the handler of another entity.</summary>
    public const int StoredByField = 7, AskedByEntityField = 14;

    /// <summary>A call is repeated for one minute. The rest is for a caller with a late clock.</summary>
    public const long CallRetentionMs = 120_000;

    /// <summary>Receipts expire in so many steps of that time, so that few range deletions and scans reach the store.</summary>
    private const int Steps = 4;

    /// <summary>More than the commits of one command, so the expiry keeps up.</summary>
    private const int TokensPerCommand = 250;

    private static readonly byte[] ExpiryKey = EntitySpace.SharedKey(EntityRow.Expiry);
    private static readonly byte[] Erased = FieldWriter.Encode(fields => fields.Bool(ErasedField, true));

    private long _floor;
    private long _lastCommit;
    private long _erasedUpTo;
    private long _oldestToken = long.MaxValue;

    // A caller's clock may be ahead, and the floor must not follow it. So a purge erases such receipts one by one.
    private long _latestCall;
    private long _earlyFrom;
    private long _earlyTo;

    public Receipts(IStateReader state)
    {
        if (state.Get(ExpiryKey) is not { } row)
            return;
        var reader = new ByteReader(row);
        _floor = reader.Int64();
        _lastCommit = reader.Int64();
        _erasedUpTo = reader.Int64();
        _oldestToken = reader.Int64();
        if (reader.Remaining == 0)
            return;
        _latestCall = reader.Int64();
        _earlyFrom = reader.Int64();
        _earlyTo = reader.Int64();
    }

    public static byte[] KeyOf(EntitySpace space, RequestId id) => id.IsToken
        ? space.WholeKey(EntitySpace.Key(EntityRow.Token, BitConverter.GetBytes(id.Value)))
        : EntitySpace.SharedKey(EntityRow.Receipt, id.Encode());

    /// <summary>Removes the tokens of an entity. The receipts of its calls go with their time, or with the next purge.</summary>
    public static void Erase(EntitySpace space)
    {
        space.DeleteRange(EntitySpace.Key(EntityRow.Token), EntitySpace.Key(EntityRow.Token + 1));
        var receipts = new Receipts(space.Journal.State);
        receipts._erasedUpTo = receipts._lastCommit + 1;
        receipts.SaveTo(space.Journal.State);
    }

    /// <summary>Erases the answer in the receipt of a token, unless its request has made this erasure.</summary>
    /// <param name="key">Its key within the space.</param>
    public static void EraseToken(EntitySpace space, byte[] key, long erasure)
    {
        if (ErasureBy(space.Journal.State, space.WholeKey(key)) != erasure)
            space.Put(key, Erased);
    }

    /// <summary>The erasure that the request of a token's receipt has made; usually 0.</summary>
    public static long ErasureBy(IStateReader state, byte[] receipt) => state.Get(ErasingKey(receipt)) is { } row ? Cells.NumberIn(row) : 0;

    /// <summary>Removes the answers that may quote erased data. Returns true when there may be more.</summary>
    public static bool Purge(IStateSpace state)
    {
        if (state.Level < JournalMachine.EighthLevel)
            return false;
        var receipts = new Receipts(state);
        if (receipts._erasedUpTo > receipts._floor)
        {
            receipts.RaiseFloor(state, receipts._erasedUpTo);
            receipts.SaveTo(state);
        }

        return receipts.EraseEarlyCalls(state) || EraseRepliesOfErasures(state);
    }

    /// <summary>No call with a later time has a receipt.</summary>
    public long LatestCall => _latestCall;

    /// <summary>True when the group has ever had an erasure.</summary>
    public bool HasSeenErasure => _erasedUpTo > 0;

    /// <summary>Looks through some receipts for an answer to another entity from before that time.</summary>
    /// <param name="after">What the step before has returned; empty at first.</param>
    /// <returns>Where to continue, or empty at the end. Null when it has found one.</returns>
    public byte[]? SearchAnswersToEntities(IStateReader state, long before, byte[] after)
    {
        var tokens = TokensBefore(state, before, after);
        var isFound = tokens.Select(age => age[AgeKey(0).Length..])
            .Any(key => !key.AsSpan().StartsWith(ErasingKey(receipt: [])) && IsAnswerToEntity(state.Get(key)));
        if (isFound)
            return null;
        return tokens.Count == JournalMachine.MaxSteps ? tokens[^1] : [];
    }

    /// <summary>Removes expired receipts, which otherwise only commits do. It also erases those that may quote erased data.</summary>
    /// <param name="callsBefore">The receipts of all earlier calls go.</param>
    /// <param name="asksBefore">Earlier answers to other entities, and those of erasing requests, are erased.</param>
    /// <param name="after">What the step before has returned; empty at first.</param>
    /// <returns>Empty at the end.</returns>
    public byte[] Release(ApplyContext context, long now, long callsBefore, long asksBefore, byte[] after)
    {
        var state = context.State;
        var floor = Math.Max(callsBefore, now - Math.Min(CallRetentionMs, context.TokenRetentionMs));
        if (floor > _floor)
            RaiseFloor(state, floor);
        SaveTo(state);
        if (_erasedUpTo <= callsBefore && EraseEarlyCalls(state))
            return after.Length > 0 ? after : AgeKey(0);

        var expiredEnd = AgeKey(now - context.TokenRetentionMs);
        var tokens = TokensBefore(state, Math.Max(asksBefore, now - context.TokenRetentionMs), after);
        foreach (var age in tokens)
        {
            var key = age[expiredEnd.Length..];
            if (age.AsSpan().SequenceCompareTo(expiredEnd) < 0)
            {
                state.Delete(age);
                state.Delete(key);
            }
            else if (key.AsSpan().StartsWith(ErasingKey(receipt: [])))
            {
                EraseReplyOfErasure(state, key);
            }
            else if (IsAnswerToEntity(state.Get(key)))
            {
                state.Put(key, Erased);
            }
        }

        return tokens.Count == JournalMachine.MaxSteps ? tokens[^1] : [];
    }

    /// <summary>For an erasure without a commit. The next purge removes the receipts of all calls so far.</summary>
    public void NoteErasure(IStateSpace state)
    {
        MarkErasure();
        SaveTo(state);
    }

    public bool MayHaveForgotten(RequestId id) => !id.IsToken && id.Time < _floor;

    /// <param name="erasure">See <see cref="EntityCommit.Erasure"/>.</param>
    public void Add(EntitySpace space, RequestId id, byte[] answer, long erasure)
    {
        var key = KeyOf(space, id);
        if (!id.IsToken)
        {
            space.Journal.State.Put(key, answer);
            _latestCall = Math.Max(_latestCall, id.Time);
            return;
        }

        AddWithAge(space, key, answer);
        if (erasure > 0)
            AddWithAge(space, ErasingKey(key), Cells.BytesOf(erasure));
    }

    /// <summary>Ends a command with commits.</summary>
    public void Expire(ApplyContext context, bool hasErasure)
    {
        _lastCommit = context.WallTime;
        if (hasErasure)
            MarkErasure();

        var retention = Math.Min(CallRetentionMs, context.TokenRetentionMs);
        var step = retention / Steps;
        if (_lastCommit - retention - step > _floor)
            RaiseFloor(context.State, _lastCommit - retention);
        if (_lastCommit - context.TokenRetentionMs - step > _oldestToken)
            ExpireTokens(context.State, before: _lastCommit - context.TokenRetentionMs);
        SaveTo(context.State);
    }

    private static byte[] AgeKey(long time) => EntitySpace.SharedKey(EntityRow.TokenAge, Cells.BytesOf(time));

    private static byte[] CallKey(long time) => EntitySpace.SharedKey(EntityRow.Receipt, Cells.BytesOf(time));

    private static byte[] ErasingKey(byte[] receipt) => EntitySpace.SharedKey(EntityRow.ErasingReply, receipt);

    private static bool EraseRepliesOfErasures(IStateSpace state)
    {
        var first = ErasingKey(receipt: []);
        var rows = state.Scan(first, EntitySpace.SharedKey(EntityRow.ErasingReply + 1)).Take(JournalMachine.MaxSteps).ToList();
        rows.ForEach(row => EraseReplyOfErasure(state, row.Key));
        return rows.Count == JournalMachine.MaxSteps;
    }

    private static void EraseReplyOfErasure(IStateSpace state, byte[] erasingKey)
    {
        var receipt = erasingKey[ErasingKey(receipt: []).Length..];
        state.Delete(erasingKey);
        if (state.Get(receipt) is not null)
            state.Put(receipt, Erased);
    }

    private static bool IsAnswerToEntity(byte[]? receipt)
    {
        for (var field = new FieldReader(receipt); field.Next();)
        {
            if (field.Number is StoredByField or AskedByEntityField)
                return true;
        }

        return false;
    }

    private List<byte[]> TokensBefore(IStateReader state, long time, byte[] after)
    {
        if (time <= _oldestToken)
            return [];
        byte[] from = after.Length > 0 ? [.. after, 0] : AgeKey(_oldestToken);
        return [.. state.Scan(from, AgeKey(time)).Select(row => row.Key).Take(JournalMachine.MaxSteps)];
    }

    private void MarkErasure()
    {
        _erasedUpTo = _lastCommit + 1;
        _earlyFrom = 0;
        _earlyTo = _latestCall + 1;
    }

    private bool EraseEarlyCalls(IStateSpace state)
    {
        var from = Math.Max(_floor, _earlyFrom);
        if (from >= _earlyTo)
            return false;
        var rows = state.Scan(CallKey(from), CallKey(_earlyTo)).Where(row => !row.Value.SequenceEqual(Erased));
        var keys = rows.Select(row => row.Key).Take(JournalMachine.MaxSteps).ToList();
        keys.ForEach(key => state.Put(key, Erased));
        var hasMore = keys.Count == JournalMachine.MaxSteps;
        _earlyFrom = hasMore ? JournalKeys.NumberOf(keys[^1].AsSpan(0, CallKey(from).Length)) : _earlyTo;
        SaveTo(state);
        return hasMore;
    }

    private void AddWithAge(EntitySpace space, byte[] key, byte[] value)
    {
        space.Journal.State.Put(key, value);
        space.Journal.State.Put([.. AgeKey(space.WallTime), .. key], []);
        _oldestToken = Math.Min(_oldestToken, space.WallTime);
    }

    private void RaiseFloor(IStateSpace state, long floor)
    {
        state.DeleteRange(EntitySpace.SharedKey(EntityRow.Receipt), CallKey(floor));
        _floor = floor;
    }

    private void ExpireTokens(IStateSpace state, long before)
    {
        var end = AgeKey(before);
        var expired = state.Scan(AgeKey(_oldestToken), end).Select(row => row.Key).Take(TokensPerCommand).ToList();
        foreach (var key in expired)
        {
            state.Delete(key);
            state.Delete(key[end.Length..]);
        }

        _oldestToken = expired.Count < TokensPerCommand ? before : JournalKeys.NumberOf(expired[^1].AsSpan(0, end.Length));
    }

    public void SaveTo(IStateSpace state)
    {
        var writer = new ByteWriter(56);
        writer.Int64(_floor);
        writer.Int64(_lastCommit);
        writer.Int64(_erasedUpTo);
        writer.Int64(_oldestToken);
        if (state.Level >= JournalMachine.NinthLevel)
        {
            writer.Int64(_latestCall);
            writer.Int64(_earlyFrom);
            writer.Int64(_earlyTo);
        }

        state.Put(ExpiryKey, writer.ToArray());
    }
}
