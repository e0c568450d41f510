using System.Collections.Concurrent;

namespace Actors.Cluster.Tests.Soak;

/// <summary>Each shop adds items to the same carts. Each confirmed item must stay at its place in the cart, and no item may be there twice.</summary>
internal sealed class CartsLoad : Load
{
    private const int CartsAtATime = 20;
    private const int ItemsUntilNewCarts = 4_000;

    private readonly ConcurrentQueue<(string Cart, string Item, int Place)> _confirmed = [];
    private readonly Machine[] _shops;
    private int _items;

    public CartsLoad(Machine[] shops)
        : base("carts")
    {
        _shops = shops;
        foreach (var shop in shops)
            Repeat(500, _ => AddAsync(shop));
    }

    public override Task ProgressAsync() => Task.WhenAll(_shops.Select(shop => Patiently.UntilAsync(
        $"all carts take an item at {shop}", async () => !(await Task.WhenAll(Enumerable.Range(0, CartsAtATime).Select(_ => AddAsync(shop)))).Contains(false))));

    protected override async Task CheckAsync()
    {
        foreach (var cart in _confirmed.GroupBy(write => write.Cart))
        {
            var items = (await Patiently.AskAsync(_shops[0].Http, HttpMethod.Get, cart.Key)).Body.Split(' ');
            Assert.Distinct(items);
            Assert.DoesNotContain(cart, write => items.ElementAtOrDefault(write.Place) != write.Item);
        }

        Report.WriteLine($"{_confirmed.Count} items confirmed of {_items}");
    }

    private async Task<bool> AddAsync(Machine shop)
    {
        var item = Interlocked.Increment(ref _items);
        var cart = $"/carts/{item / ItemsUntilNewCarts}-{item % CartsAtATime}";
        if (await shop.Http.SendAsync(HttpMethod.Post, $"{cart}/{item}") is not { Status: 200 } contents)
            return false;
        _confirmed.Enqueue((cart, $"{item}", contents.Body.Split(' ').Length - 1));
        return true;
    }
}
