using AppNamespace;

namespace Actors.Benchmarks.Shops;

/// <summary>The template's cart without its index, because the peers keep none.</summary>
[PersistenceId("cart-{id}")]
internal sealed class PlainCart : Entity<CartItems>.WithEvents<CartEvent>, IHandles<AddItem, CartItems>, IHandles<GetItems, CartItems>
{
    protected override CartItems Initial => new([]);

    public CartItems Handle(GetItems request) => State;

    public CartItems Handle(AddItem request)
    {
        if (!State.Items.Contains(request.Item))
            Record(new ItemAdded(request.Item));
        return State;
    }

    protected override CartItems Apply(CartItems state, CartEvent change) => change switch
    {
        ItemAdded added => new([.. state.Items, added.Item]),
    };
}
