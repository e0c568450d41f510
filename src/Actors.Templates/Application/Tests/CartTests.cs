using Actors.Hosting;
using Actors.TestKit;
using Akka.Actor;
using Xunit;

namespace AppNamespace.Tests;

public sealed class CartTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_cart_stores_an_item_once_and_has_it_after_a_restart()
    {
        await using var fixture = await JournalFixture.StartAsync(akka => akka.WithNamedTypes<ICartMessage>(names => names.Strict = true));
        var cart = fixture.ActorOf(Props.Create(() => new Cart("ann")));
        await cart.Ask<CartItems>(new AddItem("ann", "apples"), Patience);
        await cart.Ask<CartItems>(new AddItem("ann", "apples"), Patience);

        cart = await fixture.RestartActorAsync(cart);

        Assert.Equal(["apples"], (await cart.Ask<CartItems>(new GetItems("ann"), Patience)).Items);
        Assert.Equal([new ItemAdded("apples")], await fixture.EventsAsync("cart-ann"));
    }
}
