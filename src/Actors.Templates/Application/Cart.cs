using Actors;

namespace AppNamespace;

// Nodes and the journal know each type by its [Name]. Keep these names, and rename the classes as you like.

[Name("add-item")]
public sealed record AddItem(string Item) : IRequest<CartItems>;

[Name("get-items")]
public sealed record GetItems : IRequest<CartItems>;

[Name("cart-items")]
public sealed record CartItems(string[] Items);

/// <summary>The journal stores this event as JSON. A release that would misread it does not start.</summary>
[Name("item-added")]
public sealed record ItemAdded(string Item);

/// <summary>All events of a cart. When you add one here, the compiler asks for it in Apply.</summary>
public union CartEvent(ItemAdded);

/// <summary>Sharding runs each cart on one node, and starts it from its events. A constructor may ask for services.</summary>
[PersistenceId("cart-{id}")]
public sealed class Cart : Entity<CartItems>.WithEvents<CartEvent>,
    IHandles<AddItem, CartItems>, IHandles<GetItems, CartItems>, IIndexes<CartItems, Demand>
{
    protected override CartItems Initial => new([]);

    // An entity may have 256 rows in an index, so a further item is refused.
    public static void Index(CartItems state, ICollection<Demand> rows)
    {
        foreach (var item in state.Items)
            rows.Add(new Demand(item));
    }

    public CartItems Handle(GetItems request) => State;

    public CartItems Handle(AddItem request)
    {
        if (!State.Items.Contains(request.Item))
            Record(new ItemAdded(request.Item));
        return State;       // the caller gets it when the event is stored
    }

    protected override CartItems Apply(CartItems state, CartEvent change) => change switch
    {
        ItemAdded added => new([.. state.Items, added.Item]),
    };
}
