using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace Actors.Persistence;

/// <summary>Stands in for a sender, to see its replies. It equals that sender, and can be watched and sent like it.</summary>
internal abstract class ForwardingRef(IActorRef target) : MinimalActorRef
{
    public override ActorPath Path => Target.Path;

    public override IActorRefProvider Provider => Target.Provider;

    public override bool IsLocal => Target.IsLocal;

    protected IInternalActorRef Target { get; set; } = (IInternalActorRef)target;

    public override void SendSystemMessage(ISystemMessage message) => Target.SendSystemMessage(message);

    public override void Stop() => Target.Stop();

    public override bool Equals(object? obj) => Target.Equals(obj);

    public override int GetHashCode() => Target.GetHashCode();

    public override string ToString() => $"{Target}";
}
