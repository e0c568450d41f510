using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Shops;

/// <param name="Name">Such as <c>reads</c>.</param>
/// <param name="AllocatedBytes">For each request, by the nodes.</param>
internal sealed record ShopRate(string Name, DriveResult Result, double AllocatedBytes);

/// <summary>Each is a number in a second: one at a time, and many at once.</summary>
internal sealed record RelayResult(double Asks, double Sends, double ManySends);

/// <param name="IdlePercent">The processor time of all servers at rest, in per cent of a core.</param>
internal sealed record RoundResult(string System, List<string> Versions, List<ShopRate> Rates, double? IdlePercent)
{
    public Launch? Launch { get; init; }

    public List<ChoreTime> Chores { get; init; } = [];

    /// <summary>The writes around the 30th second of load, and those after the compiler has finished.</summary>
    public DriveResult[]? Start { get; init; }

    /// <summary>Null for a peer.</summary>
    public RelayResult? Relay { get; init; }

    /// <summary>Null for a peer.</summary>
    public IndexGrowth? Growth { get; init; }
}

/// <summary>One round of one system: its rates, and its processor time at rest.</summary>
internal sealed class ShopRound(ShopCluster cluster, ShopRun.Options options, CancellationToken cancellation)
{
    public const string Command = "shop-round";

    private const int Carts = 1000;
    private const int ManyCarts = 1_000_000;
    private const int FullCart = 20;
    private const int ReadCart = 5;
    private const int RelaySeconds = 4;
    private const int EarlySecond = 30;
    private const int EarlySeconds = 4;
    private const int WarmSecond = 90;

    /// <summary>On two cores, three nodes optimize the code of their reads for about so long.</summary>
    private const int ReadWarmupSeconds = 35;

    private static readonly TimeSpan PauseBeforeRest = TimeSpan.FromSeconds(3);

    /// <summary>The scrubber of a node begins its daily pass a minute after the start. Rest is measured before that.</summary>
    private static readonly TimeSpan LatestRest = TimeSpan.FromSeconds(55);

    private readonly Stopwatch _age = Stopwatch.StartNew();
    private long _writes;

    private static int AnyNode => Random.Shared.Next(Site.Servers) + 1;

    public static async Task<RoundResult> RunAsync(ShopOrder order, CancellationToken cancellation)
    {
        using var cluster = new ShopCluster(order);
        var round = new ShopRound(cluster, order.Options, cancellation);
        var launch = await cluster.StartAsync(cancellation);
        cluster.Log($"three nodes serve after {launch.Seconds:f1} s, and {launch.CpuSeconds:f1} s of processor time");
        double? idle = order.Options.Parts.Contains(ShopPart.Idle) ? await round.IdleAsync() : null;
        var start = order.Options.Parts.Contains(ShopPart.Start) ? await round.StartAsync() : null;
        var rates = await round.RatesAsync();
        var relay = order.Options.Parts.Contains(ShopPart.Messages) && !order.System.UsesPostgres ? await round.RelayAsync() : null;
        var indexes = new IndexRound(cluster, order.Options, cancellation);
        if (order.Options.Parts.Contains(ShopPart.Indexes))
        {
            await indexes.WarmUpAsync();
            foreach (var (name, request) in indexes.Rates)
                rates.Add(await round.MeasureAsync(name, request, order.Options.Seconds));
        }

        if (order.Options.Parts.Contains(ShopPart.Transfers))
        {
            var transfers = new TransferRound(cluster, order.Options, cancellation);
            await transfers.WarmUpAsync();
            foreach (var (name, request) in transfers.Rates)
                rates.Add(await round.MeasureAsync(name, request, order.Options.Seconds));
            await transfers.RequireBalancedAsync();
        }

        var growth = order.Options.Parts.Contains(ShopPart.IndexGrowth) && !order.System.UsesPostgres ? await indexes.GrowAsync() : null;
        using var chores = new ChoreRound(cluster, order.Options, cancellation);
        return new RoundResult(order.System.Name, cluster.Versions, rates, idle)
        {
            Launch = order.Options.Parts.Contains(ShopPart.Launch) ? launch : null,
            Start = start,
            Relay = relay,
            Growth = growth,
            Chores = order.Options.Parts.Contains(ShopPart.Chores) && !order.System.UsesPostgres ? await chores.RunAsync() : [],
        };
    }

    private async Task<RelayResult> RelayAsync()
    {
        for (var warm = 0; warm < (options.Warmup ?? EarlySecond); warm += RelaySeconds)
            await HopsAsync(options.Outstanding, sends: true);
        var many = await HopsAsync(options.Outstanding, sends: true);
        return new RelayResult(await HopsAsync(teams: 1, sends: false), await HopsAsync(teams: 1, sends: true), many);

        Task<double> HopsAsync(int teams, bool sends) =>
            cluster.Client.GetAsync<double>(node: 1, $"relay?teams={teams}&seconds={RelaySeconds}&sends={sends}", cancellation);
    }

    private async Task<DriveResult[]> StartAsync()
    {
        var driver = new Driver(WriteAsync, [], cancellation);
        await driver.MeasureAsync(options.Outstanding, EarlySecond - (EarlySeconds / 2));
        var early = await MeasureAsync("early writes", WriteAsync, EarlySeconds);
        await driver.MeasureAsync(options.Outstanding, WarmSecond - EarlySecond);
        return [early.Result, (await MeasureAsync("warm writes", WriteAsync, options.Seconds)).Result];
    }

    private async Task<List<ShopRate>> RatesAsync()
    {
        // Reads come first, so that no compaction of the writes runs beside them.
        (ShopPart Part, string Name, Func<Task> Request)[] all =
        [
            (ShopPart.Rates, "reads", ReadAsync),
            (ShopPart.Rates, "writes", WriteAsync),
            (ShopPart.Mixed, "mixed requests", MixedAsync),
            (ShopPart.Many, "cold reads", ReadOneOfManyAsync),
        ];
        var chosen = Array.FindAll(all, rate => options.Parts.Contains(rate.Part));
        if (chosen.Length > 0)
            await WarmUpAsync();
        List<ShopRate> rates = [];
        foreach (var (_, name, request) in chosen)
            rates.Add(await MeasureAsync(name, request, options.Seconds));
        return rates;
    }

    private async Task WarmUpAsync()
    {
        cluster.Log("warming up");
        await Parallel.ForAsync(0, Carts * ReadCart, new ParallelOptions { MaxDegreeOfParallelism = options.Outstanding }, async (i, _) =>
            await cluster.Client.AddAsync(AnyNode, $"r{i % Carts}", $"item{i / Carts}", cancellation));
        var mixed = new Driver(() => Random.Shared.Next(2) == 0 ? WriteAsync() : ReadAsync(), [], cancellation);
        await mixed.WarmUpAsync(options.Outstanding, options.Warmup);
        await new Driver(ReadAsync, [], cancellation).MeasureAsync(options.Outstanding, ReadWarmupSeconds);
    }

    private async Task<ShopRate> MeasureAsync(string name, Func<Task> request, int seconds)
    {
        var allocated = await cluster.AllocatedBytesAsync(cancellation);

        // The cluster counts the servers' time, because the processes of PostgreSQL come and go.
        var before = cluster.CpuSeconds();
        var result = await new Driver(request, [], cancellation).MeasureAsync(options.Outstanding, seconds);
        var servers = cluster.CpuSeconds() - before;
        result = result with { ServerCpuSeconds = servers, OtherCpuSeconds = Math.Max(0, result.OtherCpuSeconds - servers) };
        cluster.Log($"{result.PerSecond:n0} {name}/s, p99 {result.P99Ms:f1} ms, {result.Errors} failed {result.FirstError}");
        return new ShopRate(name, result, (await cluster.AllocatedBytesAsync(cancellation) - allocated) / Math.Max(1.0, result.Operations));
    }

    private async Task<double> IdleAsync()
    {
        await Task.Delay(PauseBeforeRest, cancellation);
        var isCalm = await cluster.SettleAsync(cancellation);
        var before = cluster.CpuSeconds();
        var clock = Stopwatch.StartNew();
        await Task.Delay(TimeSpan.FromSeconds(Math.Clamp((LatestRest - _age.Elapsed).TotalSeconds, 1, options.Seconds)), cancellation);
        var percent = 100 * (cluster.CpuSeconds() - before) / clock.Elapsed.TotalSeconds;
        cluster.Log($"{percent:f1} % of a core at rest{(isCalm ? "" : ", not calm")}");
        return percent;
    }

    // A cart does not store a repeated item. So each write has a new item, and a new cart replaces a full one.
    private Task WriteAsync()
    {
        var (turn, slot) = Math.DivRem(Interlocked.Increment(ref _writes), Carts);
        var (generation, item) = Math.DivRem(turn + (slot % FullCart), FullCart);       // staggered, so new carts come at an even rate
        return cluster.Client.AddAsync(AnyNode, $"w{slot}-{generation}", $"item{item}", cancellation);
    }

    private Task ReadAsync() => cluster.Client.ReadAsync(AnyNode, $"r{Random.Shared.Next(Carts)}", cancellation);

    // The reads go to the carts that are being written.
    private Task MixedAsync()
    {
        if (Random.Shared.Next(10) == 0)
            return WriteAsync();
        var slot = Random.Shared.Next(Carts);
        var generation = ((Interlocked.Read(ref _writes) / Carts) + (slot % FullCart)) / FullCart;
        return cluster.Client.ReadAsync(AnyNode, $"w{slot}-{generation}", cancellation);
    }

    private Task ReadOneOfManyAsync() => cluster.Client.ReadAsync(AnyNode, $"r{Random.Shared.Next(ManyCarts)}", cancellation);
}
