using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Typed.Messaging;

/// <summary>A message as its target gets it, perhaps many times.</summary>
/// <param name="Channel">See <see cref="Messaging.Channel.Id"/>.</param>
/// <param name="Follows">The number that the target must have taken before; 0 for none.</param>
internal readonly record struct Letter(UInt128 Channel, long Number, long Follows, ReadOnlyMemory<byte> Command)
{
    /// <summary>See <see cref="Messaging.Channel.Stamp"/>.</summary>
    public long Stamp { get; init; }

    /// <summary>See <see cref="Messaging.Channel.Settled"/>.</summary>
    public long Settled { get; init; }

    public StoredTrace Trace { get; init; }

    public static Letter Decode(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var letter = new Letter(r.UInt128(), r.Int64(), r.Int64(), r.Block());
        return r.Remaining == 0 ? letter : letter with { Stamp = r.Int64(), Settled = r.Int64(), Trace = StoredTrace.Read(ref r) };
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(80 + Command.Length);
        w.UInt128(Channel);
        w.Int64(Number);
        w.Int64(Follows);
        w.Block(Command.Span);
        if (Stamp == 0 && Settled == 0 && Trace.IsEmpty)
            return w.ToArray();
        w.Int64(Stamp);
        w.Int64(Settled);
        Trace.Write(w);
        return w.ToArray();
    }

    /// <summary>Stores the number. False for a copy of a message that was taken before.</summary>
    public bool TryTake(ApplyContext context)
    {
        var received = Received.In(context.State, Channel);
        if (Number <= received.Last)
            return false;
        if (Follows > received.Last)
            throw new NotNowException("an earlier message of the same sender is missing");
        if (received.Last == 0 && context.Backlog?.ChannelFloor is { } floor && Math.Max(Number, Stamp) <= floor)
            throw new NotNowException("the message may belong to a closed channel") { ChannelFloor = floor };
        (received.WithoutRefusals(Settled, context.State) with { Last = Number }).SaveTo(context.State);
        return true;
    }

    public void Refuse(string reason, ApplyContext context)
    {
        TryTake(context);
        var state = context.State;
        state.Put(RowKeys.Refusal(Channel, Number), Encoding.UTF8.GetBytes(reason));
        if (Received.In(state, Channel) is { FirstRefusal: 0 } received)
            (received with { FirstRefusal = Number }).SaveTo(state);
    }

    public string? RefusalIn(IStateReader state) =>
        state.Get(RowKeys.Refusal(Channel, Number)) is { } reason ? Encoding.UTF8.GetString(reason) : null;
}
