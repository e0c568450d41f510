using System.Collections.Concurrent;
using System.Globalization;

namespace Actors.Cluster.Tests.Soak;

/// <summary>Each shop adds items to the same carts. Each confirmed item must stay at its place in the cart, and no item may be there twice.</summary>
internal sealed class CartsLoad : Load
{
    private const int CartsAtATime = 20;
    private const int ItemsUntilNewCarts = 4_000;

    private readonly ConcurrentQueue<(string Cart, string Item, int Place)> _confirmed = [];
    private readonly Machine[] _shops;
    private readonly Dictionary<string, string[]> _atEnd = [];
    private int _items;
    private int _confirmedBeforeBackup;
    private int _itemsAfterBackup;

    public CartsLoad(Machine[] shops)
        : base("carts")
    {
        _shops = shops;
        foreach (var number in Enumerable.Range(0, shops.Length))
            Repeat(500, _ => AddAsync(shops[number]));
    }

    public override Task ProgressAsync() => Task.WhenAll(_shops.Select(shop => Patiently.UntilAsync(
        $"all carts take an item at {shop}", async () => !(await Task.WhenAll(Enumerable.Range(0, CartsAtATime).Select(_ => AddAsync(shop)))).Contains(false))));

    public override void BackupBegins() => _confirmedBeforeBackup = _confirmed.Count;

    public override void BackupHasEnded() => _itemsAfterBackup = _items;

    public override async Task CheckRestoredAsync()
    {
        var restored = new List<string>();
        foreach (var (cart, atEnd) in _atEnd)
        {
            var items = await ItemsAsync(cart);
            Assert.Equal(atEnd.Take(items.Length), items);
            restored.AddRange(items);
        }

        Assert.Empty(_confirmed.Take(_confirmedBeforeBackup).Select(write => write.Item).Except(restored));
        Assert.DoesNotContain(restored, item => int.Parse(item, CultureInfo.InvariantCulture) > _itemsAfterBackup);
        Report.WriteLine($"restored: {restored.Count} items; {_confirmedBeforeBackup} were confirmed before the backup");
        await ProgressAsync();
    }

    protected override async Task CheckAsync()
    {
        foreach (var cart in _confirmed.GroupBy(write => write.Cart))
        {
            var items = _atEnd[cart.Key] = await ItemsAsync(cart.Key);
            Assert.Distinct(items);
            Assert.DoesNotContain(cart, write => items.ElementAtOrDefault(write.Place) != write.Item);
        }

        Report.WriteLine($"{_confirmed.Count} items confirmed of {_items}");
    }

    private async Task<string[]> ItemsAsync(string cart) =>
        (await Patiently.AskAsync(_shops[0].Http, HttpMethod.Get, cart)).Body.Split(' ', StringSplitOptions.RemoveEmptyEntries);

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
