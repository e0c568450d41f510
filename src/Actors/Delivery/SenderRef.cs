using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace Actors.Delivery;

/// <summary>A sender, as its producers have it. It equals the actor's own ref, and can be watched and stopped like it.</summary>
/// <remarks>It copies bytes on the producer's thread, because an <c>Ask</c> can end while its message is still in the mailbox.</remarks>
internal sealed class SenderRef(IInternalActorRef actor) : MinimalActorRef
{
    public override ActorPath Path => actor.Path;

    public override IActorRefProvider Provider => actor.Provider;

    public override void SendSystemMessage(ISystemMessage message) => actor.SendSystemMessage(message);

    public override void Stop() => actor.Stop();

    protected override void TellInternal(object message, IActorRef sender)
    {
        var copy = message is Send send ? send with { Message = MessageBytes.Copy(send.Message) } : MessageBytes.Copy(message);
        actor.Tell(copy, sender);
    }
}
