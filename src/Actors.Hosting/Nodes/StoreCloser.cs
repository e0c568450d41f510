using Actors.Storage;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Closes the store before the actor system has ended, so that a stopped application has released its data folder.</summary>
/// <remarks>
/// Akka stops the actors under <c>/system</c> after all replicas, which are under <c>/user</c>. Every way to wait for the end waits for
/// that. Of the callbacks of <see cref="ActorSystem.RegisterOnTermination"/>, Akka waits only for the last one.
/// </remarks>
internal sealed class StoreCloser(IStore store) : UntypedActor
{
    public static void Start(ExtendedActorSystem system, IStore store) =>
        system.SystemActorOf(Props.Create(() => new StoreCloser(store)), "replication-store");

    protected override void OnReceive(object message) => Unhandled(message);

    protected override void PostStop() => store.Dispose();
}
