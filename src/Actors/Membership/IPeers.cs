using Akka.Actor;

namespace Actors.Membership;

/// <summary>Finds the ActorRefs of other nodes by name. Tests replace it to change the links between nodes.</summary>
/// <remarks>
/// Every message between nodes goes through a ref from here. <c>Sender</c> is never used between nodes. In production the refs come from Akka.Remote. In a
/// simulation or a fault-injection test, they are links that delay, lose, duplicate or cut off messages. A ref stays usable when the process behind it
/// restarts. Messages arrive at most once, and in order per pair of actors.
/// </remarks>
public interface IPeers
{
    /// <summary>The replica of <paramref name="group"/> on <paramref name="node"/>; a dead-letter ref when the node is not known.</summary>
    IActorRef Replica(NodeId node, GroupId group);

    /// <summary>The participant of broadcast group <paramref name="group"/> on <paramref name="node"/>; a dead-letter ref when the node is not known.</summary>
    IActorRef Participant(NodeId node, GroupId group);

    /// <summary>The actor behind a return address that came with a request; see <see cref="AddressOf"/>.</summary>
    IActorRef Client(string address);

    /// <summary>The return address of <paramref name="local"/>, for use in a request. It never reaches a later actor with the same name.</summary>
    string AddressOf(IActorRef local);

    /// <summary>The size of the largest message for the actor behind a return address. Within a process there is no limit.</summary>
    internal int MaxMessageBytes(string address) => int.MaxValue;

    /// <summary>Changes when an earlier result of <see cref="Replica"/> may be outdated. Null when no result may be kept.</summary>
    internal long? RouteVersion => null;
}
