namespace Actors.Benchmarks.Shops;

[GenerateSerializer, Immutable]
public sealed record CartItems(string[] Items);

public interface ICart : IGrainWithStringKey
{
    Task<CartItems> Add(string item);

    Task<CartItems> Get();

    Task<SiloAddress> Silo();
}

public sealed class CartState
{
    public List<string> Items { get; set; } = [];
}

/// <summary>Like the template's cart, it holds each item once, and answers when a new item is stored.</summary>
public sealed class Cart([PersistentState("cart")] IPersistentState<CartState> cart) : Grain, ICart
{
    public async Task<CartItems> Add(string item)
    {
        if (cart.State.Items.Contains(item))
            return Items();

        cart.State.Items.Add(item);
        try
        {
            await cart.WriteStateAsync();
        }
        catch
        {
            // The outcome is unknown. Like a persistent actor, the cart starts again from what is stored.
            cart.State.Items.Remove(item);
            DeactivateOnIdle();
            throw;
        }

        return Items();
    }

    public Task<CartItems> Get() => Task.FromResult(Items());

    public Task<SiloAddress> Silo() => Task.FromResult(GrainContext.Address.SiloAddress!);

    private CartItems Items() => new([.. cart.State.Items]);
}
