using System.IO.Hashing;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Typed.Messaging;

/// <summary>The messages from one shard key or group to one target.</summary>
/// <param name="Id">The target knows the sender only by this. A sender gets a new one when it is restored without the target.</param>
/// <param name="Sent">The number of the last message.</param>
/// <param name="Settled">All messages up to this number are confirmed, returned or dropped.</param>
internal readonly record struct Channel(UInt128 Id, long Sent, long Settled)
{
    private const int ClosesAtOffset = 32;

    /// <summary>When an idle channel begins to close; otherwise 0.</summary>
    public long ClosesAt { get; init; }

    /// <summary>Lifts the waiting messages above the target's floor. It rises only in the log, so an old leader cannot raise it.</summary>
    public long Stamp { get; init; }

    /// <summary>The messages up to this number are from before the deletion of their shard key, so they do not return.</summary>
    public long Erased { get; init; }

    /// <summary>True when the channel has never had a parked return. That spares its closing a scan.</summary>
    public bool IsPlain { get; init; }

    public bool IsIdle => Settled >= Sent;

    public static BacklogMark? MarkOf(ReadOnlySpan<byte> value) =>
        value.Length >= ClosesAtOffset + sizeof(long) && BitConverter.ToInt64(value[ClosesAtOffset..]) is > 0 and var time
            ? new BacklogMark(InnerLists.Channels, time)
            : null;

    public static Channel? In(IStateReader state, byte[] key) => state.Get(key) is { } value ? Decode(value) : null;

    public static Channel Decode(byte[] value)
    {
        var r = new ByteReader(value);
        var channel = new Channel(r.UInt128(), r.Int64(), r.Int64());
        return r.Remaining == 0
            ? channel
            : channel with { ClosesAt = r.Int64(), Stamp = r.Int64(), Erased = r.Int64(), IsPlain = r.Bool() };
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(64);
        w.UInt128(Id);
        w.Int64(Sent);
        w.Int64(Settled);
        if (ClosesAt == 0 && Stamp == 0 && Erased == 0 && !IsPlain)
            return w.ToArray();
        w.Int64(ClosesAt);
        w.Int64(Stamp);
        w.Int64(Erased);
        w.Bool(IsPlain);
        return w.ToArray();
    }
}

/// <summary>The sender's side of its channels.</summary>
internal static class Outbox
{
    private const int NumbersPerMillisecond = 1_000;

    /// <summary>An idle channel stays open so long. So a busy one never closes, and a target's floor stays below new numbers.</summary>
    private const int IdleMilliseconds = 1_000;

    /// <summary>The floor may rise while a message is on its way again. But new stamps must not drive it faster than the time.</summary>
    private const long StampMargin = IdleMilliseconds / 2 * NumbersPerMillisecond;

    // Numbers follow the wall time. So a sender that has lost the end of its log uses none twice.
    public static void Add(string target, string? shardKey, byte[] command, ApplyContext context)
    {
        var key = RowKeys.Channel(target, shardKey);
        var channel = Channel.In(context.State, key)
            ?? new Channel(NewId(key, context), 0, 0) { IsPlain = context.State.LibraryLevel >= GroupLevel.ClosingChannels };
        var number = Math.Max(channel.Sent + 1, context.WallTime * NumbersPerMillisecond);
        var row = new WaitingRow(BacklogList.Messages, number / NumbersPerMillisecond, command)
        {
            Previous = channel.Sent,
            Trace = context.Trace,
        };
        context.State.Put(key, (channel with { Sent = number, ClosesAt = 0 }).Encode());
        context.State.Add(RowKeys.Message(key, number), row.Encode());
    }

    // The first waiting message follows nothing, because a restore may have set the target back, or an operator has dropped messages.
    public static Envelope EnvelopeOf(byte[] message, WaitingRow row, IStateReader state)
    {
        var (channel, (target, shardKey)) = (Channel.Decode(state.Get(RowKeys.ChannelOf(message))!), RowKeys.TargetOf(message));
        var follows = row.Previous > channel.Settled ? row.Previous : 0;
        var letter = new Letter(channel.Id, RowKeys.NumberOf(message), follows, row.Command)
        {
            Stamp = channel.Stamp,
            Settled = channel.Settled,
            Trace = row.Trace,
        };
        return new Envelope(target, shardKey, letter.Encode());
    }

    /// <summary>Null unless the channel is closing.</summary>
    public static Envelope? ClosingOf(byte[] key, IStateReader state)
    {
        var (target, shardKey) = RowKeys.TargetOf(key);
        return Channel.In(state, key) is { ClosesAt: > 0 } channel ? new Envelope(target, shardKey, ChannelEnd.Of(channel).Encode()) : null;
    }

    /// <summary>Removes the first message of its channel. False when its shard key was deleted after it was sent.</summary>
    public static bool Settle(byte[] message, WaitingRow row, ApplyContext context, bool isParked = false)
    {
        var key = RowKeys.ChannelOf(message);
        var channel = Channel.Decode(context.State.Get(key)!);
        if (row.Previous > channel.Settled)
            throw new NotNowException("an earlier message to the same target waits");
        var settled = Math.Max(channel.Settled, RowKeys.NumberOf(message));
        Save(key, channel with { Settled = settled, IsPlain = channel.IsPlain && !isParked }, context);
        context.State.Delete(message);
        return RowKeys.NumberOf(message) > channel.Erased;
    }

    /// <summary>The message still waits, so its target has not forgotten it. The courier gets the row again.</summary>
    public static void Restamp(byte[] message, WaitingRow row, long floor, IStateSpace state)
    {
        var key = RowKeys.ChannelOf(message);
        var channel = Channel.Decode(state.Get(key)!);
        state.Put(key, (channel with { Stamp = Math.Max(channel.Stamp, floor + StampMargin) }).Encode());
        state.Put(message, row.Encode());
    }

    /// <summary>Removes a channel that has sent nothing since its target was told to forget it.</summary>
    public static void Close(byte[] key, ChannelEnd end, IStateSpace state)
    {
        if (Channel.In(state, key) is not { ClosesAt: > 0 } channel || ChannelEnd.Of(channel) != end)
            return;
        var hasParkedReturn = !channel.IsPlain && state.Scan(RowKeys.Message(key, 0), RowKeys.Message(key, long.MaxValue)).Any();
        if (hasParkedReturn)
            state.Put(key, (channel with { ClosesAt = 0 }).Encode());
        else
            state.Delete(key);
    }

    /// <summary>Lets the idle channels of an earlier level close. Returns the key at which the budget has ended, or null.</summary>
    public static byte[]? Sweep(byte[] from, ref int budget, ApplyContext context)
    {
        var all = RowKeys.All(RowKind.Channel);
        foreach (var (key, value) in context.State.Scan(from.Length > 0 ? from : all.From, all.To).Take(budget + 1).ToList())
        {
            if (budget-- == 0)
                return key;
            if (Channel.Decode(value) is { IsIdle: true, ClosesAt: 0 } channel)
                Save(key, channel, context);
        }

        return null;
    }

    /// <summary>For a deleted shard key: its messages do not return any more, and its channels close as soon as they are idle.</summary>
    public static void Erase(ApplyContext context)
    {
        foreach (var (key, value) in RowKeys.Scan(context.State, RowKind.Message).ToList())
        {
            if (WaitingRow.Decode(value).Refusal is not null)
                context.State.Delete(key);
        }

        foreach (var (key, value) in RowKeys.Scan(context.State, RowKind.Channel).ToList())
        {
            var channel = Channel.Decode(value);
            Save(key, channel with { Erased = channel.Sent }, context);
        }
    }

    /// <summary>Gives a restored channel a new id.</summary>
    public static void Renew(byte[] key, byte[] value, ApplyContext context) =>
        context.State.Put(key, (Channel.Decode(value) with { Id = NewId(value, context) }).Encode());

    private static void Save(byte[] key, Channel channel, ApplyContext context)
    {
        if (channel.IsIdle && context.State.LibraryLevel >= GroupLevel.ClosingChannels)
            channel = channel with { ClosesAt = Math.Max(1, context.WallTime + (channel.Erased >= channel.Sent ? 0 : IdleMilliseconds)) };
        context.State.Put(key, channel.Encode());
    }

    private static UInt128 NewId(byte[] source, ApplyContext context) => context.UniqueId ^ XxHash128.HashToUInt128(source);
}
