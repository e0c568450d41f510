using System.Net.Http.Json;
using Actors.TestKit;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

namespace AppNamespace.Tests;

public sealed class CartTests
{
    // Each test has its own node in memory, with the real journal.
    private readonly TestStore _store = new();

    [Fact]
    public async Task A_cart_holds_an_item_once_and_has_it_after_a_restart()
    {
        await using (var first = Start())
        {
            var client = first.CreateClient();
            (await client.PutAsync("/carts/ann/apples", null)).EnsureSuccessStatusCode();
            (await client.PutAsync("/carts/ann/apples", null)).EnsureSuccessStatusCode();
        }

        await using var second = Start();
        var cart = await second.CreateClient().GetFromJsonAsync<CartItems>("/carts/ann");

        Assert.Equal(["apples"], cart!.Items);
    }

    private WebApplicationFactory<Cart> Start() =>
        new WebApplicationFactory<Cart>().WithWebHostBuilder(host => host.ConfigureServices(services => services.AddTestNode(_store)));
}
