using Marten;

namespace Actors.Benchmarks.Shops;

public sealed record ItemAdded(string Item);

public sealed record Registered(string Mail, string Name, string City, long Since);

public sealed record RegisteredPlainly(string Mail, string Name, string City, long Since);

public sealed class Cart
{
    public string Id { get; set; } = "";

    public string[] Items { get; set; } = [];

    public void Apply(ItemAdded added) => Items = [.. Items, added.Item];
}

public sealed record User(string Id, string Mail, string Name, string City, long Since)
{
    public static User Create(Registered user) => new(Id: "", user.Mail, user.Name, user.City, user.Since);
}

public sealed record PlainUser(string Id, string Mail, string Name, string City, long Since)
{
    public static PlainUser Create(RegisteredPlainly user) => new(Id: "", user.Mail, user.Name, user.City, user.Since);
}

internal sealed record Hosts(string[] All);

/// <summary>Streams of events with inline projections. The nodes share only their database.</summary>
internal sealed class MartenShop(IDocumentStore store, Hosts hosts) : IShop<Cart>, IUsers
{
    public async Task<Cart> AddAsync(string cart, string item, CancellationToken stop)
    {
        await using var session = store.LightweightSession();
        var stream = await session.Events.FetchForWriting<Cart>(cart, stop);
        var items = stream.Aggregate?.Items ?? [];
        if (items.Contains(item))
            return stream.Aggregate!;
        stream.AppendOne(new ItemAdded(item));
        await session.SaveChangesAsync(stop);
        return new Cart { Id = cart, Items = [.. items, item] };
    }

    public async Task<Cart> GetAsync(string cart, CancellationToken stop)
    {
        await using var session = store.QuerySession();
        return await session.LoadAsync<Cart>(cart, stop) ?? new Cart { Id = cart };
    }

    public Task<ShopStatus> StatusAsync() =>
        Task.FromResult(new ShopStatus($"Marten {Shop.VersionOf(typeof(IDocumentStore))}", hosts.All, []));

    // No cart lives on a node, so any third will do.
    public Task<string[]> LocalCartsAsync(string prefix) =>
        Task.FromResult<string[]>([.. Enumerable.Range(0, (ShopStatus.Shards / hosts.All.Length) + 1).Select(each => $"{prefix}-{each}")]);

    public async Task RegisterAsync(string id, string mail, string city, bool isIndexed)
    {
        await using var session = store.LightweightSession();
        if (isIndexed)
            session.Events.StartStream<User>($"user-{id}", new Registered(mail, $"user {id}", city, DateTime.UtcNow.Ticks));
        else
            session.Events.StartStream<PlainUser>($"plain-{id}", new RegisteredPlainly(mail, $"user {id}", city, DateTime.UtcNow.Ticks));
        await session.SaveChangesAsync();
    }

    public async Task<string?> FindAsync(string mail)
    {
        await using var session = store.QuerySession();
        return (await session.Query<User>().FirstOrDefaultAsync(user => user.Mail == mail))?.Id;
    }

    public async Task<IEnumerable<ListedUser>> PageAsync(string city, int size)
    {
        await using var session = store.QuerySession();
        var users =
            await session.Query<User>().Where(user => user.City == city).OrderByDescending(user => user.Since).Take(size).ToListAsync();
        return users.Select(user => new ListedUser(user.Id, user.City, user.Since, user.Name));
    }
}
