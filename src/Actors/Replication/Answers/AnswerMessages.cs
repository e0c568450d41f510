using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Replica or relay → its node: the only reply of <paramref name="Message"/> does not fit a frame.</summary>
internal sealed record LargeAnswer(string Client, Replies Message) : INoSerializationVerificationNeeded
{
    /// <summary>The largest answer that is sent in parts.</summary>
    public const int MaxBytes = 16 << 20;

    /// <summary>The size of each part but the last. Clients and nodes must agree on it, so it stays.</summary>
    public const int PartBytes = 48 << 10;

    /// <summary>Room for the other fields of the message, and for the envelope of the transport.</summary>
    private const int HeaderBytes = 768;

    /// <summary>Sends replies whole if the transport can.</summary>
    public static void Send(Replies message, string client, IPeers peers, IActorRef node)
    {
        if (Fits(message, client, peers))
            peers.Client(client).Tell(message, ActorRefs.NoSender);
        else
            node.Tell(new LargeAnswer(client, message), ActorRefs.NoSender);
    }

    private static bool Fits(Replies message, string client, IPeers peers)
    {
        if (message.Items is not [{ Result.Payload.Length: > GroupSettings.MaxBatchBytes and var length }])
            return true;
        var header = HeaderBytes + client.Length + message.Readers.Sum(reader => sizeof(int) + reader.Value.Length);
        return length <= peers.MaxMessageBytes(client) - header;
    }
}

/// <summary>Client → node: send the part of an offered answer that begins at <paramref name="Offset"/>.</summary>
/// <param name="Holder">Always none. It keeps the layout that 0.5.0 reads.</param>
internal sealed record FetchAnswer(GroupId Group, string ReplyTo, NodeId Holder, UInt128 Id, int Offset) : ReplicationMessage(Group)
{
    /// <summary>The offset which says that the client needs the answer no more.</summary>
    public const int Release = -1;
}

/// <summary>Node → client: a part of an answer. It is empty when the node has the answer no more.</summary>
internal sealed record AnswerPart(GroupId Group, UInt128 Id, int Offset, ReadOnlyMemory<byte> Bytes) : ReplicationMessage(Group);
