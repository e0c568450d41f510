using Akka.Actor;
using Akka.Persistence;

namespace Actors.Bank;

/// <summary>Writes the orders of some accounts into the journal: an ordinary persistent actor of Akka.NET.</summary>
internal sealed class Teller : ReceivePersistentActor
{
    public Teller(string id)
    {
        PersistenceId = $"teller-{id}";
        Command<Order>(order => PersistAsync(order, stored => Sender.Tell(stored)));
    }

    public override string PersistenceId { get; }

    public override Recovery Recovery => Recovery.None;
}
