using Akka.Actor;

namespace Actors.Hosting.Connections;

/// <summary>An actor of another process, whose messages take a <see cref="Route"/>.</summary>
internal sealed class RoutedRef(DirectConnections connections, IActorRef remote, ActorPath path, IActorRefProvider provider) : MinimalActorRef
{
    private readonly Route _route = connections.To(path.Address);
    private readonly string _actor = path.ToSerializationFormat()[path.Address.ToString().Length..];

    public override ActorPath Path => path;

    public override IActorRefProvider Provider => provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (PeerMessage.Has(message))
            _route.Send(_actor, remote, message);
        else
            remote.Tell(message, sender);
    }
}
