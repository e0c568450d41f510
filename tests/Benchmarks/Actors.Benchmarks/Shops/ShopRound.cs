using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Shops;

/// <param name="IdlePercent">The processor time of all servers at rest, in per cent of a core.</param>
internal sealed record RoundResult(string System, List<string> Versions, DriveResult? Writes, DriveResult? Reads, double? IdlePercent)
{
    /// <summary>The writes around the 30th second of load, and those after the compiler has finished.</summary>
    public DriveResult[]? Start { get; init; }
}

/// <summary>One round of one system: its rates, and its processor time at rest.</summary>
internal sealed class ShopRound(ShopCluster cluster, ShopRun.Options options, CancellationToken cancellation)
{
    public const string Command = "shop-round";

    private const int Carts = 1000;
    private const int FullCart = 20;
    private const int ReadCart = 5;
    private const int EarlySecond = 30;
    private const int EarlySeconds = 4;
    private const int WarmSecond = 90;

    private static readonly TimeSpan PauseBeforeRest = TimeSpan.FromSeconds(3);

    private long _writes;

    private static int AnyNode => Random.Shared.Next(Site.Servers) + 1;

    public static async Task<RoundResult> RunAsync(ShopOrder order, CancellationToken cancellation)
    {
        using var cluster = new ShopCluster(order);
        await cluster.StartAsync(cancellation);
        var round = new ShopRound(cluster, order.Options, cancellation);
        var start = order.Options.Parts.Contains(ShopPart.Start) ? await round.StartAsync() : null;
        var (writes, reads) = order.Options.Parts.Contains(ShopPart.Rates) ? await round.RatesAsync() : default;
        double? idle = order.Options.Parts.Contains(ShopPart.Idle) ? await round.IdleAsync() : null;
        return new RoundResult(order.System.Name, cluster.Versions, writes, reads, idle) { Start = start };
    }

    private async Task<DriveResult[]> StartAsync()
    {
        var driver = new Driver(WriteAsync, [], cancellation);
        await driver.MeasureAsync(options.Outstanding, EarlySecond - (EarlySeconds / 2));
        var early = await MeasureAsync("early writes", WriteAsync, EarlySeconds);
        await driver.MeasureAsync(options.Outstanding, WarmSecond - EarlySecond);
        return [early, await MeasureAsync("warm writes", WriteAsync, options.Seconds)];
    }

    private async Task<(DriveResult Writes, DriveResult Reads)> RatesAsync()
    {
        cluster.Log("warming up");
        await Parallel.ForAsync(0, Carts * ReadCart, new ParallelOptions { MaxDegreeOfParallelism = options.Outstanding }, async (i, _) =>
            await cluster.Client.AddAsync(AnyNode, $"r{i % Carts}", $"item{i / Carts}", cancellation));
        var mixed = new Driver(() => Random.Shared.Next(2) == 0 ? WriteAsync() : ReadAsync(), [], cancellation);
        await mixed.WarmUpAsync(options.Outstanding, options.Warmup);
        return (await MeasureAsync("writes", WriteAsync, options.Seconds), await MeasureAsync("reads", ReadAsync, options.Seconds));
    }

    private async Task<DriveResult> MeasureAsync(string name, Func<Task> request, int seconds)
    {
        // The cluster counts the servers' time, because the processes of PostgreSQL come and go.
        var before = cluster.CpuSeconds();
        var result = await new Driver(request, [], cancellation).MeasureAsync(options.Outstanding, seconds);
        var servers = cluster.CpuSeconds() - before;
        result = result with { ServerCpuSeconds = servers, OtherCpuSeconds = Math.Max(0, result.OtherCpuSeconds - servers) };
        cluster.Log($"{result.PerSecond:n0} {name}/s, p99 {result.P99Ms:f1} ms, {result.Errors} failed {result.FirstError}");
        return result;
    }

    private async Task<double> IdleAsync()
    {
        await Task.Delay(PauseBeforeRest, cancellation);
        var isCalm = await cluster.SettleAsync(cancellation);
        var before = cluster.CpuSeconds();
        var clock = Stopwatch.StartNew();
        await Task.Delay(TimeSpan.FromSeconds(options.Seconds), cancellation);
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
}
