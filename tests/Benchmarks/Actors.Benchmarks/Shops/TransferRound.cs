using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Shops;

/// <summary>The requests that move a cent between two accounts.</summary>
internal sealed class TransferRound(ShopCluster cluster, ShopRun.Options options, CancellationToken cancellation)
{
    private const int Accounts = 1_000;

    public (string Name, Func<Task> Request)[] Rates =>
    [
        ("transfers among 1,000 accounts", () => AmongAsync(Accounts, readsPrice: false)),
        ("transfers that read a price list", () => AmongAsync(Accounts, readsPrice: true)),
        ("transfers among ten accounts", () => AmongAsync(accounts: 10, readsPrice: false)),
        ("transfers to one account", () => TransferAsync(Random.Shared.Next(1, Accounts), to: 0, readsPrice: false)),
    ];

    private static int AnyNode => Random.Shared.Next(Site.Servers) + 1;

    public Task WarmUpAsync() => new Driver(() => AmongAsync(Accounts, readsPrice: Random.Shared.Next(4) == 0), [], cancellation)
        .WarmUpAsync(options.Outstanding, options.Warmup);

    public async Task RequireBalancedAsync()
    {
        var total = 0L;
        for (var account = 0; account < Accounts; account++)
            total += await cluster.Client.RunAsync<long>(AnyNode, $"accounts/a{account}", cancellation);
        if (total != 0)
            throw new BenchmarkException($"the accounts add up to {total} cents, not to 0");
    }

    private Task AmongAsync(int accounts, bool readsPrice)
    {
        var from = Random.Shared.Next(accounts);
        return TransferAsync(from, (from + Random.Shared.Next(1, accounts)) % accounts, readsPrice);
    }

    private Task TransferAsync(int from, int to, bool readsPrice) =>
        cluster.Client.SendAsync(HttpMethod.Put, AnyNode, $"transfers/a{from}/a{to}/{readsPrice}", cancellation);
}
