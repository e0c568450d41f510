using Akka.Actor;
using Akka.Persistence;

namespace Actors.Bank;

/// <summary>Writes the orders of one node into the journal: an ordinary persistent actor of Akka.NET.</summary>
internal sealed class Teller : ReceivePersistentActor
{
    public Teller(string node)
    {
        PersistenceId = $"teller-{node}";
        Command<Order>(order => PersistAsync(order, stored => Sender.Tell(stored)));
    }

    public override string PersistenceId { get; }

    public override Recovery Recovery => Recovery.None;
}
