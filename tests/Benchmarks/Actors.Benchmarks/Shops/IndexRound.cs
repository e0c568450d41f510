using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Shops;

/// <summary>The milliseconds of one page at a time, among few entities and among many.</summary>
/// <param name="FewOpen">This and the next are of a list from which nearly all rows have gone.</param>
internal sealed record IndexGrowth(int Entities, double Few, double Many, double FewOpen, double ManyOpen, double BuiltPerSecond);

/// <summary>The requests that write and read the indexes of users.</summary>
internal sealed class IndexRound(ShopCluster cluster, ShopRun.Options options, CancellationToken cancellation)
{
    private const int KnownUsers = 10_000;
    private const int Cities = 100;
    private const int BuiltUsers = 100_000;
    private const int PageSeconds = 3;

    private long _users = KnownUsers;

    /// <summary>The reads come first, so both systems have the same users then.</summary>
    public (string Name, Func<Task> Request)[] Rates =>
    [
        ("pages of 20", () => PageAsync(AnyCity)),
        ("look-ups of a key", () =>
            cluster.Client.SendAsync(HttpMethod.Get, AnyNode, $"mails/{MailOf(Random.Shared.Next(KnownUsers))}", cancellation)),
        ("new users without indexes", () => RegisterAsync("plain-users", Interlocked.Increment(ref _users))),
        ("new users with two indexes", () => RegisterAsync("users", Interlocked.Increment(ref _users))),
    ];

    private static int AnyNode => Random.Shared.Next(Site.Servers) + 1;

    private static string AnyCity => $"city{Random.Shared.Next(Cities)}";

    public async Task WarmUpAsync()
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = options.Outstanding };
        await Parallel.ForAsync(0, KnownUsers, parallel, async (each, _) => await RegisterAsync("users", each));
        var rates = Rates;
        await new Driver(() => rates[Random.Shared.Next(rates.Length)].Request(), [], cancellation)
            .WarmUpAsync(options.Outstanding, options.Warmup);
    }

    /// <summary>For each entity that stays in its city, another one enters one list and leaves it 5,000 entities later.</summary>
    public async Task<IndexGrowth> GrowAsync()
    {
        await FillAsync(0, KnownUsers);
        await TimeOfPageAsync(() => AnyCity);
        var few = await TimeOfPageAsync(() => AnyCity);
        var fewOpen = await TimeOfPageAsync(() => "open");
        await FillAsync(KnownUsers, BuiltUsers / 2);
        var built = BuiltUsers / await cluster.Client.RunAsync<double>(node: 1, "rebuild", cancellation);
        cluster.Log($"{built:n0} entities/s are built");
        await FillAsync(BuiltUsers / 2, options.Entities);
        return new IndexGrowth(
            options.Entities, few, await TimeOfPageAsync(() => AnyCity), fewOpen, await TimeOfPageAsync(() => "open"), built);
    }

    // The keys of real users come in no order.
    private static string MailOf(long user) => $"{(uint)(user * 2_654_435_761):x8}@example.com";

    private Task RegisterAsync(string type, long user) =>
        cluster.Client.SendAsync(HttpMethod.Put, AnyNode, $"{type}/{MailOf(user)[..8]}/{MailOf(user)}/city{user % Cities}", cancellation);

    private Task PageAsync(string city) => cluster.Client.SendAsync(HttpMethod.Get, AnyNode, $"cities/{city}", cancellation);

    private async Task FillAsync(int from, int to)
    {
        foreach (var some in Enumerable.Range(from, Math.Max(0, to - from)).Chunk(5_000))
        {
            foreach (var closes in (bool[])[false, true])
                await cluster.Client.RunAsync<bool>(
                    AnyNode, $"fill?prefix={closes}&from={some[0]}&to={some[^1] + 1}&closes={closes}", cancellation);
        }
    }

    private async Task<double> TimeOfPageAsync(Func<string> city)
    {
        var result = await new Driver(() => PageAsync(city()), [], cancellation).MeasureAsync(outstanding: 1, PageSeconds);
        result.RequireNoErrors("a page");
        cluster.Log($"{1_000 / result.PerSecond:f2} ms for a page of {city()}");
        return 1_000 / result.PerSecond;
    }
}
