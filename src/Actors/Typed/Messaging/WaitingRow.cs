using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Typed.Messaging;

/// <summary>The stored form of a message or timer.</summary>
/// <param name="Time">See <see cref="BacklogMark.Time"/>.</param>
/// <param name="Command">The command; for paused effects, their number.</param>
internal sealed record WaitingRow(BacklogList List, long Time, ReadOnlyMemory<byte> Command)
{
    /// <summary>The number of the message before this one in its channel.</summary>
    public long Previous { get; init; }

    /// <summary>Why the row is parked.</summary>
    public string Trouble { get; init; } = "";

    /// <summary>For a parked return: the reason of the target.</summary>
    public string? Refusal { get; init; }

    public StoredTrace Trace { get; init; }

    public static BacklogMark? MarkOf(ReadOnlySpan<byte> value) =>
        value is [< (byte)InnerLists.Channels and var list, .. { Length: >= sizeof(long) } rest]
            ? new BacklogMark((BacklogList)list, BitConverter.ToInt64(rest))
            : null;

    public static WaitingRow? In(IStateReader state, byte[] key) => state.Get(key) is { } value ? Decode(value) : null;

    public static WaitingRow Decode(byte[] value)
    {
        var r = new ByteReader(value);
        return new((BacklogList)r.Byte(), r.Int64(), r.Block())
        {
            Previous = r.Int64(),
            Trouble = r.Text(),
            Refusal = r.Bool() ? r.Text() : null,
            Trace = StoredTrace.Read(ref r),
        };
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(32 + Command.Length);
        w.Byte((byte)List);
        w.Int64(Time);
        w.Block(Command.Span);
        w.Int64(Previous);
        w.Text(Trouble);
        w.Bool(Refusal is not null);
        if (Refusal is not null)
            w.Text(Refusal);
        Trace.Write(w);
        return w.ToArray();
    }
}
