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
    /// <summary>A call is repeated for one minute. The rest is for a caller with a late clock.</summary>
    private const long CallRetentionMs = 120_000;

    /// <summary>Receipts expire in so many steps of that time, so that few range deletions and scans reach the store.</summary>
    private const int Steps = 4;

    /// <summary>More than the commits of one command, so the expiry keeps up.</summary>
    private const int TokensPerCommand = 250;

    private static readonly byte[] ExpiryKey = EntitySpace.SharedKey(EntityRow.Expiry);

    private long _floor;
    private long _lastCommit;
    private long _erasedUpTo;
    private long _oldestToken = long.MaxValue;

    public Receipts(IStateReader state)
    {
        if (state.Get(ExpiryKey) is not { } row)
            return;
        var reader = new ByteReader(row);
        _floor = reader.Int64();
        _lastCommit = reader.Int64();
        _erasedUpTo = reader.Int64();
        _oldestToken = reader.Int64();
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

    public static void Purge(IStateSpace state)
    {
        var receipts = new Receipts(state);
        if (state.Level < JournalMachine.EighthLevel || receipts._erasedUpTo <= receipts._floor)
            return;
        receipts.RaiseFloor(state, receipts._erasedUpTo);
        receipts.SaveTo(state);
    }

    public bool MayHaveForgotten(RequestId id) => !id.IsToken && id.Time < _floor;

    public void Add(EntitySpace space, RequestId id, byte[] answer)
    {
        var key = KeyOf(space, id);
        space.Journal.State.Put(key, answer);
        if (!id.IsToken)
            return;
        space.Journal.State.Put([.. AgeKey(space.WallTime), .. key], []);
        _oldestToken = Math.Min(_oldestToken, space.WallTime);
    }

    /// <summary>Ends a command with commits.</summary>
    public void Expire(ApplyContext context)
    {
        _lastCommit = context.WallTime;
        var retention = Math.Min(CallRetentionMs, context.TokenRetentionMs);
        var step = retention / Steps;
        if (_lastCommit - retention - step > _floor)
            RaiseFloor(context.State, _lastCommit - retention);
        if (_lastCommit - context.TokenRetentionMs - step > _oldestToken)
            ExpireTokens(context.State, before: _lastCommit - context.TokenRetentionMs);
        SaveTo(context.State);
    }

    private static byte[] AgeKey(long time) => EntitySpace.SharedKey(EntityRow.TokenAge, Cells.BytesOf(time));

    private void RaiseFloor(IStateSpace state, long floor)
    {
        state.DeleteRange(EntitySpace.SharedKey(EntityRow.Receipt), EntitySpace.SharedKey(EntityRow.Receipt, Cells.BytesOf(floor)));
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

    private void SaveTo(IStateSpace state)
    {
        var writer = new ByteWriter(32);
        writer.Int64(_floor);
        writer.Int64(_lastCommit);
        writer.Int64(_erasedUpTo);
        writer.Int64(_oldestToken);
        state.Put(ExpiryKey, writer.ToArray());
    }
}
