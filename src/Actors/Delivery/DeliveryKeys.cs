using System.Buffers.Binary;
using System.Text;
using Actors.Membership;

namespace Actors.Delivery;

/// <summary>The keys of links in the node's store. Every key begins with a zero. The keys of a group begin with the length of its name instead.</summary>
internal static class DeliveryKeys
{
    private const byte Links = 0;

    /// <summary>Meta: the incarnation of an outbox.</summary>
    public static byte[] Outbox(NodeId origin) => [Links, (byte)'o', .. Text(origin.Value)];

    /// <summary>Meta: the range of the keys of all outboxes.</summary>
    public static (byte[] From, byte[] To) Outboxes => ([Links, (byte)'o'], [Links, (byte)'o' + 1]);

    /// <summary>The sender's name in a key from <see cref="Outbox"/>.</summary>
    public static string OriginOf(byte[] key) => Encoding.ASCII.GetString(key.AsSpan(3));

    /// <summary>Log: an unsettled message of <paramref name="origin"/>. The number is big-endian, so that keys sort by sequence number.</summary>
    public static byte[] Outgoing(NodeId origin, long sequence) => WithNumber([Links, (byte)'o', .. Text(origin.Value)], sequence);

    /// <summary>Meta: the incarnation of a sender that an inbox knows, and the first result that the inbox keeps.</summary>
    public static byte[] Inbox(string receiver, NodeId origin) => [Links, (byte)'i', .. Text(receiver), .. Text(origin.Value)];

    /// <summary>Log: the result of a message.</summary>
    public static byte[] Result(string receiver, NodeId origin, long sequence) => WithNumber([Links, (byte)'i', .. Text(receiver), .. Text(origin.Value)], sequence);

    /// <summary>State: a key that a consumer writes.</summary>
    public static byte[] State(string receiver, ReadOnlySpan<byte> key) => [Links, .. Text(receiver), .. key];

    public static long SequenceOf(byte[] key) => BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(key.Length - 8));

    private static byte[] WithNumber(byte[] prefix, long sequence)
    {
        var key = new byte[prefix.Length + 8];
        prefix.CopyTo(key, 0);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(prefix.Length), sequence);
        return key;
    }

    private static byte[] Text(string name) => [(byte)name.Length, .. Encoding.ASCII.GetBytes(name)];
}
