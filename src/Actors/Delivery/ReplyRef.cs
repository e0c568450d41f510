using Actors.Storage;
using Akka.Actor;

namespace Actors.Delivery;

/// <summary>Consumer → receiver: a reply to one message.</summary>
internal sealed record ConsumerReply(Handover Handover, object Message, IActorRef? From) : INoSerializationVerificationNeeded;

/// <summary>The <c>Sender</c> of one message. A message that the consumer tells it is the reply, so a consumer needs no knowledge of links.</summary>
internal sealed class ReplyRef(IActorRef receiver, IActorRefProvider provider, ActorPath path, Handover handover) : MinimalActorRef
{
    public override ActorPath Path => path;

    public override IActorRefProvider Provider => provider;

    protected override void TellInternal(object message, IActorRef sender) =>
        receiver.Tell(new ConsumerReply(handover, Copy(message), sender), ActorRefs.NoSender);

    // Nothing tells a consumer when its reply is stored or sent, so its buffers are its own again when Tell returns.
    private static object Copy(object reply) => reply switch
    {
        Processed { Writes: { } writes } m => new Processed(CopyOf(writes), m.Reply is null ? null : Copy(m.Reply)),
        _ => MessageBytes.Copy(reply),
    };

    private static WriteSet CopyOf(WriteSet writes)
    {
        var copy = new WriteSet();
        copy.Append(writes);
        return copy;
    }
}
