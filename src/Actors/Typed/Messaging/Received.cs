using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed.Messaging;

/// <summary>The target's side of a channel.</summary>
/// <param name="Last">The number of the last message that it has taken; 0 for an unknown channel.</param>
/// <param name="FirstRefusal">No stored refusal has a lower number; 0 for none. It spares most messages and channels a scan.</param>
internal readonly record struct Received(UInt128 Channel, long Last, long FirstRefusal)
{
    public static Received In(IStateReader state, UInt128 channel)
    {
        if (state.Get(RowKeys.Received(channel)) is not { } value)
            return new(channel, 0, 0);
        var r = new ByteReader(value);
        return new(channel, r.Int64(), r.Remaining > 0 ? r.Int64() : 1);       // an earlier level may have stored any refusal
    }

    /// <summary>Forgets what the sender has settled. The floor then holds each late copy back.</summary>
    public static void Forget(ChannelEnd end, ApplyContext context)
    {
        context.Backlog!.RaiseChannelFloor(end.Stamp);
        var received = In(context.State, end.Channel).WithoutRefusals(end.Settled, context.State);
        if (received.Last > end.Settled)
            received.SaveTo(context.State);
        else
            context.State.Delete(RowKeys.Received(end.Channel));
    }

    /// <summary>Forgets all channels without the word of their senders.</summary>
    public static void ForgetAll(ApplyContext context)
    {
        foreach (var (key, value) in RowKeys.Scan(context.State, RowKind.Received).ToList())
        {
            var last = BitConverter.ToInt64(value);
            Forget(new ChannelEnd(BitConverter.ToUInt128(key.AsSpan(^16)), last, last), context);
        }
    }

    public Received WithoutRefusals(long upTo, IStateSpace state)
    {
        if (FirstRefusal == 0 || FirstRefusal > upTo || state.LibraryLevel < GroupLevel.ClosingChannels)
            return this;
        var keys = state.Scan(RowKeys.Refusal(Channel, 0), RowKeys.Refusal(Channel, long.MaxValue)).Select(row => row.Key).ToList();
        keys.FindAll(key => RowKeys.NumberOf(key) <= upTo).ForEach(state.Delete);
        return this with { FirstRefusal = keys.Select(RowKeys.NumberOf).FirstOrDefault(number => number > upTo) };
    }

    public void SaveTo(IStateSpace state) => state.Put(
        RowKeys.Received(Channel),
        [.. BitConverter.GetBytes(Last), .. state.LibraryLevel >= GroupLevel.ClosingChannels ? BitConverter.GetBytes(FirstRefusal) : []]);
}

/// <summary>A sender's word that it has committed the settlement of all messages of a channel so far.</summary>
/// <param name="Stamp">No copy of these messages has a higher number or stamp.</param>
internal readonly record struct ChannelEnd(UInt128 Channel, long Settled, long Stamp)
{
    public static ChannelEnd Of(Channel channel) => new(channel.Id, channel.Settled, Math.Max(channel.Sent, channel.Stamp));

    public static ChannelEnd Decode(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new(r.UInt128(), r.Int64(), r.Int64());
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(32);
        w.UInt128(Channel);
        w.Int64(Settled);
        w.Int64(Stamp);
        return w.ToArray();
    }
}
