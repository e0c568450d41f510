using System.Buffers.Binary;
using System.Text;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed.Messaging;

/// <summary>The rows that messages, timers and effects add to a typed state machine. The numbers are stored, so they stay.</summary>
internal enum RowKind : byte
{
    Other = 0,

    /// <summary>At the sender: the <see cref="Channel"/> to one target.</summary>
    Channel = 1,

    /// <summary>At the target: the last number that it has taken from one channel.</summary>
    Received = 2,

    /// <summary>At the target: why it has refused one message.</summary>
    Refusal = 3,

    /// <summary>This and the next three kinds have a <see cref="WaitingRow"/> as their value.</summary>
    Message = 4,
    Timer = 5,
    PausedEffects = 6,

    /// <summary>The <see cref="Typed.EffectHead"/>.</summary>
    EffectHead = 7,

    /// <summary>The <see cref="Typed.EffectNote"/> of one effect.</summary>
    EffectNote = 8,
}

/// <summary>The keys of each <see cref="RowKind"/>. They begin like no key of a collection.</summary>
internal static class RowKeys
{
    private const int Head = 3;

    public static byte[] PausedEffects => Of(RowKind.PausedEffects, []);

    public static byte[] EffectHead => Of(RowKind.EffectHead, []);

    public static byte[] EffectNote(long position) => Of(RowKind.EffectNote, Cells.BytesOf(position));

    /// <summary>The range of all keys of a kind.</summary>
    public static (byte[] From, byte[] To) All(RowKind kind) => (Of(kind, []), Of(kind + 1, []));

    public static IEnumerable<KeyValuePair<byte[], byte[]>> Scan(IStateReader state, RowKind kind) =>
        state.Scan(All(kind).From, All(kind).To);

    public static RowKind KindOf(ReadOnlySpan<byte> key) =>
        key is [(byte)CellKind.Effects, byte.MaxValue, <= (byte)RowKind.EffectNote and var kind, ..] ? (RowKind)kind : RowKind.Other;

    public static byte[] Timer(string name) => Of(RowKind.Timer, Encoding.UTF8.GetBytes(name));

    public static ReadOnlySpan<byte> NameOf(byte[] timer) => timer.AsSpan(Head);

    public static byte[] Channel(string target, string? shardKey)
    {
        var w = new ByteWriter(64);
        w.Text(target);
        w.Bool(shardKey is not null);
        w.Text(shardKey ?? "");
        return Of(RowKind.Channel, w.Written);
    }

    public static byte[] Message(byte[] channel, long number) => Of(RowKind.Message, [.. channel.AsSpan(Head), .. Cells.BytesOf(number)]);

    public static byte[] ChannelOf(byte[] message) => Of(RowKind.Channel, message.AsSpan(Head..^sizeof(long)));

    public static long NumberOf(byte[] message) => BinaryPrimitives.ReadInt64BigEndian(message.AsSpan(^sizeof(long)));

    public static (string Target, string? ShardKey) TargetOf(byte[] messageOrChannel)
    {
        var r = new ByteReader(messageOrChannel.AsMemory(Head));
        return (r.Text(), r.Bool() ? r.Text() : null);
    }

    public static byte[] Received(UInt128 channel) => Of(RowKind.Received, BitConverter.GetBytes(channel));

    public static byte[] Refusal(UInt128 channel, long number) =>
        Of(RowKind.Refusal, [.. BitConverter.GetBytes(channel), .. Cells.BytesOf(number)]);

    private static byte[] Of(RowKind kind, ReadOnlySpan<byte> rest) => [(byte)CellKind.Effects, byte.MaxValue, (byte)kind, .. rest];
}
