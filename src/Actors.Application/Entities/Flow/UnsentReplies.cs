using Actors.Calls;
using Actors.Hosting.Connections;
using Akka.Actor;

namespace Actors.Flow;

/// <summary>Bounds the replies that wait for one connection, when their caller has expected smaller ones.</summary>
/// <remarks>It counts only the replies that find the queue full, because this process may have filled it with its own messages.</remarks>
internal sealed class UnsentReplies
{
    public const int MaxBytes = 2 * StreamAssociation.MaxWaitingBytes;

    /// <summary>The failure would be no smaller.</summary>
    private const int SmallReply = 1 << 10;

    private const string Dropped = "the entity has run the request, but its reply is dropped, because too many wait for the caller's "
        + "connection: ask for fewer bytes at a time";

    private long _bytes;

    public static bool IsLarge(CallFrame reply) => reply.Payload.Length > SmallReply;

    /// <summary>Replaces the payload of a reply that does not fit. A call that may be repeated then asks again.</summary>
    public void Bound(CallFrame reply, CallPayloads payloads, bool isQueueFull)
    {
        if (!isQueueFull)
        {
            Volatile.Write(ref _bytes, 0);
            return;
        }

        if (Interlocked.Add(ref _bytes, reply.Payload.Length) > MaxBytes && IsLarge(reply))
            payloads.WriteAnswer(reply, new Status.Failure(new EntityFailedException(Dropped, isTransient: true)));
    }
}
