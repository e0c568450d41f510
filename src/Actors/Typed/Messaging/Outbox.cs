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
    public static Channel Decode(byte[] value)
    {
        var r = new ByteReader(value);
        return new(r.UInt128(), r.Int64(), r.Int64());
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(32);
        w.UInt128(Id);
        w.Int64(Sent);
        w.Int64(Settled);
        return w.ToArray();
    }
}

/// <summary>The sender's side of its channels.</summary>
internal static class Outbox
{
    private const int NumbersPerMillisecond = 1_000;

    // Numbers follow the wall time. So a sender that has lost the end of its log uses none twice.
    public static void Add(string target, string? shardKey, byte[] command, ApplyContext context)
    {
        var key = RowKeys.Channel(target, shardKey);
        var channel = context.State.Get(key) is { } value ? Channel.Decode(value) : new Channel(NewId(key, context), 0, 0);
        var number = Math.Max(channel.Sent + 1, context.WallTime * NumbersPerMillisecond);
        var row = new WaitingRow(BacklogList.Messages, number / NumbersPerMillisecond, command) { Previous = channel.Sent };
        context.State.Put(key, (channel with { Sent = number }).Encode());
        context.State.Add(RowKeys.Message(key, number), row.Encode());
    }

    // The first waiting message follows nothing, because a restore may have set the target back, or an operator has dropped messages.
    public static Envelope EnvelopeOf(byte[] message, WaitingRow row, IStateReader state)
    {
        var (channel, (target, shardKey)) = (Channel.Decode(state.Get(RowKeys.ChannelOf(message))!), RowKeys.TargetOf(message));
        var follows = row.Previous > channel.Settled ? row.Previous : 0;
        return new Envelope(target, shardKey, new Letter(channel.Id, RowKeys.NumberOf(message), follows, row.Command).Encode());
    }

    /// <summary>Removes the first message of its channel.</summary>
    public static void Settle(byte[] message, WaitingRow row, IStateSpace state)
    {
        var key = RowKeys.ChannelOf(message);
        var channel = Channel.Decode(state.Get(key)!);
        if (row.Previous > channel.Settled)
            throw new NotNowException("an earlier message to the same target waits");
        state.Put(key, (channel with { Settled = Math.Max(channel.Settled, RowKeys.NumberOf(message)) }).Encode());
        state.Delete(message);
    }

    /// <summary>Gives a restored channel a new id.</summary>
    public static void Renew(byte[] key, byte[] value, ApplyContext context) =>
        context.State.Put(key, (Channel.Decode(value) with { Id = NewId(value, context) }).Encode());

    private static UInt128 NewId(byte[] source, ApplyContext context) => context.UniqueId ^ XxHash128.HashToUInt128(source);
}
