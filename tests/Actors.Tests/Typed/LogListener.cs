using Actors.Swarms;
using Akka.Actor;

namespace Actors.Tests.TypedTests;

/// <summary>Collects one kind of log event from all nodes.</summary>
internal sealed class LogListener<TEvent> : MinimalActorRef
{
    public LogListener(SimCluster cluster) => cluster.Simulation.System.EventStream.Subscribe(this, typeof(TEvent));

    public List<TEvent> Events { get; } = [];

    public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "listener";

    public override IActorRefProvider Provider => throw new NotSupportedException();

    protected override void TellInternal(object message, IActorRef sender) => Events.Add((TEvent)message);
}
