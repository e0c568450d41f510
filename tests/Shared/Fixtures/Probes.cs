using Actors.Membership;
using Akka.Actor;

namespace Actors.Tests;

/// <summary>An actor that sends every message back to its sender.</summary>
internal sealed class Echoing : UntypedActor
{
    protected override void OnReceive(object message) => Sender.Tell(message);
}

/// <summary>An actor that sends every message on to <paramref name="to"/>.</summary>
internal sealed class Forwarding(IActorRef to) : UntypedActor
{
    protected override void OnReceive(object message) => to.Tell(message);
}

/// <summary>Peers whose refs all lead to <paramref name="probe"/>.</summary>
internal sealed class ProbePeers(IActorRef probe) : IPeers
{
    public IActorRef Participant(NodeId node, GroupId group) => probe;

    public IActorRef Replica(NodeId node, GroupId group) => probe;

    public IActorRef Client(string address) => probe;

    public string AddressOf(IActorRef local) => "address";
}
