using System.Net.Http.Json;
using System.Net.ServerSentEvents;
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

    [Fact]
    public async Task The_live_list_of_an_item_gets_a_new_cart()
    {
        await using var app = Start();
        var client = app.CreateClient();
        await using var stream = await client.GetStreamAsync("/demand/apples/live");
        await using var pages = SseParser.Create(stream).EnumerateAsync().GetAsyncEnumerator();
        Assert.True(await pages.MoveNextAsync());

        (await client.PutAsync("/carts/ann/apples", null)).EnsureSuccessStatusCode();

        Assert.True(await pages.MoveNextAsync());
        Assert.Contains("\"id\":\"ann\"", pages.Current.Data);
    }

    private WebApplicationFactory<Cart> Start() =>
        new WebApplicationFactory<Cart>().WithWebHostBuilder(host => host.ConfigureServices(services => services.AddTestNode(_store)));
}
