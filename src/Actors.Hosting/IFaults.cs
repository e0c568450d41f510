using Actors.Storage;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>Faults that a person switches on to see what happens. Only the nodes of <c>actors up</c> have them.</summary>
internal interface IFaults
{
    /// <summary>True while the node loses all messages to and from others.</summary>
    bool IsCut { get; }

    IStore Around(IStore store);

    /// <summary>Wraps the receiver of messages that pass between this process and another one.</summary>
    IActorRef Around(IActorRef receiver);
}
