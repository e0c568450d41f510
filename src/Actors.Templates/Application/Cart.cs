using Actors;
using Akka.Actor;
using Akka.Persistence;

namespace AppNamespace;

// Nodes and the journal know each type by its [Name]. Keep these names, and rename the classes as you like.

/// <summary>A cart holds each item once, so a client may repeat this command.</summary>
[Name("add-item")]
public sealed record AddItem(string Item) : IRequest<CartItems>;

[Name("get-items")]
public sealed record GetItems : IRequest<CartItems>;

[Name("cart-items")]
public sealed record CartItems(string[] Items);

/// <summary>The journal stores this event as JSON, so keep the names of its properties.</summary>
[Name("item-added")]
public sealed record ItemAdded(string Item);

/// <summary>Sharding runs each cart on one node, and starts it from its events. The constructor may also ask for services.</summary>
public sealed class Cart : ReceivePersistentActor
{
    private readonly List<string> _items = [];

    public Cart(string id)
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
