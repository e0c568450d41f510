using System.Buffers.Binary;
using System.Security.Cryptography;
using Actors.Membership;
using Actors.Wire;

namespace Actors.Broadcast;

/// <summary>The SHA-256 digest of a message's body.</summary>
internal readonly record struct BodyHash(UInt128 First, UInt128 Second)
{
    public const int Bytes = SHA256.HashSizeInBytes;

    public static BodyHash Of(ReadOnlySpan<byte> body)
    {
        Span<byte> hash = stackalloc byte[Bytes];
        SHA256.HashData(body, hash);
        return new BodyHash(BinaryPrimitives.ReadUInt128LittleEndian(hash), BinaryPrimitives.ReadUInt128LittleEndian(hash[(Bytes / 2)..]));
    }
}

/// <summary>A member's claim that a message has the body with this hash.</summary>
internal readonly record struct BodyVote(MessageId Id, BodyHash Hash);

/// <summary>The signed Diffie-Hellman key of one run. This is the only message with a signature.</summary>
/// <param name="Asks">True when the receiver must answer with its own offer. The signature does not cover this.</param>
internal sealed record LinkOffer(GroupId Group, ParticipantId From, bool Asks, ReadOnlyMemory<byte> PublicKey, ReadOnlyMemory<byte> Signature) : BroadcastMessage(Group, From);

/// <summary>The envelope of a message on an authenticated link.</summary>
/// <param name="Content">The letter of the message, and its fields.</param>
/// <param name="Tag">The HMAC of the content, with the key of the link.</param>
internal sealed record Authenticated(GroupId Group, ParticipantId From, ReadOnlyMemory<byte> Content, ReadOnlyMemory<byte> Tag) : BroadcastMessage(Group, From)
{
    public static ReadOnlyMemory<byte> ContentOf(BroadcastMessage message)
    {
        var w = new ByteWriter();
        w.Byte((byte)BroadcastCodec.Manifest(message)[0]);
        BroadcastCodec.Write(w, message);
        return w.Memory;
    }

    /// <summary>The message inside, without a check of the tag. Null when the content is malformed.</summary>
    public BroadcastMessage? Read()
    {
        try
        {
            return Content.IsEmpty ? null : BroadcastCodec.Decode(((char)Content.Span[0]).ToString(), Content[1..]);
        }
        catch (MalformedException)
        {
            return null;
        }
    }
}

/// <summary>Votes in one of the two rounds of Bracha's broadcast.</summary>
internal abstract record VoteMessage(GroupId Group, ParticipantId From, IReadOnlyList<BodyVote> Votes) : BroadcastMessage(Group, From);

/// <summary>The sender got these bodies from their origins, and holds them.</summary>
internal sealed record Echo(GroupId Group, ParticipantId From, IReadOnlyList<BodyVote> Votes) : VoteMessage(Group, From, Votes);

/// <summary>The sender knows that no other bodies can be delivered under these ids.</summary>
internal sealed record Ready(GroupId Group, ParticipantId From, IReadOnlyList<BodyVote> Votes) : VoteMessage(Group, From, Votes);

/// <summary>Asks the receiver to send again what it has sent about the messages of <paramref name="Origin"/> after a number.</summary>
internal sealed record Repeat(GroupId Group, ParticipantId From, ParticipantId Origin, long After) : BroadcastMessage(Group, From);
