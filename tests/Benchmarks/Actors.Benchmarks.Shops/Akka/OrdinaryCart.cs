using Akka.Actor;
using Akka.Persistence;
using AppNamespace;

namespace Actors.Benchmarks.Shops;

/// <summary>The template's cart as an ordinary persistent actor, which runs on any journal.</summary>
internal sealed class OrdinaryCart : ReceivePersistentActor
{
    private readonly List<string> _items = [];

    public OrdinaryCart(string id)
    {
        PersistenceId = $"cart-{id}";
        Recover<ItemAdded>(Apply);
        Command<GetItems>(_ => Reply());
        Command<AddItem>(add => _items.Contains(add.Item), _ => Reply());
        Command<AddItem>(add => Persist(new ItemAdded(add.Item), added =>
        {
            Apply(added);
            Reply();
        }));
    }

    public override string PersistenceId { get; }

    private void Apply(ItemAdded added) => _items.Add(added.Item);

    private void Reply() => Sender.Tell(new CartItems([.. _items]));
}
