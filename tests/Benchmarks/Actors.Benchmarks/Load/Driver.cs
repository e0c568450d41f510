using System.Diagnostics;
using System.Text.Json.Serialization;
using HdrHistogram;

namespace Actors.Benchmarks.Load;

/// <summary>One measurement with a fixed number of requests in flight.</summary>
/// <param name="Target">The system to load.</param>
/// <param name="Operation">The kind of request.</param>
/// <param name="Outstanding">How many requests are in flight. At least 1.</param>
/// <param name="WarmupSeconds">The time of the warm-up, with at least 64 requests in flight. Null: until the rate is level.</param>
/// <param name="Seconds">The time of the measurement.</param>
/// <param name="ValueBytes">The length of the value.</param>
/// <param name="ServerPids">The CPU time of these processes is counted.</param>
internal sealed record DriveOrder(
    LoadTarget Target, Operation Operation, int Outstanding, int? WarmupSeconds, int Seconds, int ValueBytes,
    IReadOnlyList<int> ServerPids)
{
    /// <summary>True when all requests are for one key, which a second client writes all the time.</summary>
    public bool HasHotKey { get; init; }
}

/// <summary>The result of a <see cref="DriveOrder"/>.</summary>
/// <param name="Operations">Requests that succeeded.</param>
/// <param name="Errors">Requests that failed.</param>
/// <param name="FirstError">The message of the first failure. Empty when there was none.</param>
/// <param name="Seconds">The real duration.</param>
/// <param name="P50Ms">Median latency in milliseconds.</param>
/// <param name="P99Ms">99th percentile of the latency in milliseconds.</param>
/// <param name="MaxMs">The longest latency in milliseconds.</param>
/// <param name="ServerCpuSeconds">CPU time of all servers, user and system.</param>
/// <param name="ClientCpuSeconds">CPU time of the load generator.</param>
/// <param name="OtherCpuSeconds">CPU time of all other programs on the machine, which may have disturbed the measurement.</param>
internal sealed record DriveResult(
    long Operations, long Errors, string FirstError, double Seconds, double P50Ms, double P99Ms, double MaxMs,
    double ServerCpuSeconds, double ClientCpuSeconds, double OtherCpuSeconds)
{
    /// <summary>CPU time of the server that took the most.</summary>
    public double BusiestCpuSeconds { get; init; }

    public double PerSecond => Operations / Seconds;

    [JsonIgnore] // not a number when every request failed
    public double ServerMicrosPerOperation => ServerCpuSeconds * 1e6 / Operations;

    [JsonIgnore]
    public double ClientMicrosPerOperation => ClientCpuSeconds * 1e6 / Operations;

    public double OtherPercentOfMachine => OtherCpuSeconds * 100 / (Seconds * Environment.ProcessorCount);

    /// <exception cref="BenchmarkException">A request to <paramref name="target"/> has failed.</exception>
    public void RequireNoErrors(string target)
    {
        if (Errors > 0)
            throw new BenchmarkException($"{target}: {Errors} of {Errors + Operations} requests failed, the first with: {FirstError}");
    }
}

/// <summary>The load generator: N loops, each with one request in flight (a closed loop).</summary>
/// <param name="request">Sends one request, and throws when it fails.</param>
/// <param name="serverPids">The CPU time of these processes is counted.</param>
internal sealed class Driver(Func<Task> request, IReadOnlyList<int> serverPids, CancellationToken cancellation)
{
    /// <summary>The hidden command that runs it in a process of its own.</summary>
    public const string Command = "drive";

    private const int WarmupOutstanding = 64;
    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(10);

    public static async Task<DriveResult> RunAsync(DriveOrder order, CancellationToken cancellation)
    {
        await using var client = await LoadClients.ConnectAsync(order.Target, order.ValueBytes);
        await using var writer = order.HasHotKey ? await LoadClients.ConnectAsync(order.Target, order.ValueBytes) : null;
        var driving = RunAsync(client, order, cancellation);
        while (writer is not null && !driving.IsCompleted)
            await writer.WriteAsync(0);
        return await driving;
    }

    private static async Task<DriveResult> RunAsync(ILoadClient client, DriveOrder order, CancellationToken cancellation) =>
        await (await WarmAsync(client, order, cancellation)).MeasureAsync(order.Outstanding, order.Seconds);

    public static async Task<Driver> WarmAsync(ILoadClient client, DriveOrder order, CancellationToken cancellation)
    {
        if (order.Operation == Operation.Read)
            await Parallel.ForAsync(0, LoadClients.Keys, new ParallelOptions { MaxDegreeOfParallelism = WarmupOutstanding }, async (key, _) => await client.WriteAsync(key));
        Func<int, Task> send = order.Operation == Operation.Write ? client.WriteAsync : client.ReadAsync;
        var driver = new Driver(() => send(order.HasHotKey ? 0 : Random.Shared.Next(LoadClients.Keys)), order.ServerPids, cancellation);
        await driver.WarmUpAsync(Math.Max(WarmupOutstanding, order.Outstanding), order.WarmupSeconds);
        return driver;
    }

    public Task WarmUpAsync(int outstanding, int? seconds) =>
        Warmup.RunAsync(seconds, async step => (await MeasureAsync(outstanding, step)).PerSecond);

    public Task<DriveResult> MeasureAsync(int outstanding, int seconds) =>
        MeasureAsync(outstanding, elapsed => elapsed.TotalSeconds >= seconds);

    /// <param name="isOver">Is asked before each request, with the time since the first.</param>
    public async Task<DriveResult> MeasureAsync(int outstanding, Func<TimeSpan, bool> isOver)
    {
        var tally = new Tally();
        var clock = Stopwatch.StartNew();
        var before = CpuTimes();
        await LoopsAsync(outstanding, isOver, tally);
        var seconds = clock.Elapsed.TotalSeconds;
        var after = CpuTimes();
        var each = after.Servers.Zip(before.Servers, (end, start) => end - start).ToList();
        var (servers, self) = (each.Sum(), after.Self - before.Self);
        return tally.Result(seconds, servers, self, Math.Max(0, after.Machine - before.Machine - servers - self)) with { BusiestCpuSeconds = each.DefaultIfEmpty().Max() };
    }

    private Task LoopsAsync(int outstanding, Func<TimeSpan, bool> isOver, Tally tally)
    {
        var first = Stopwatch.GetTimestamp();
        return Task.WhenAll(Enumerable.Range(0, outstanding).Select(_ => Task.Run(() => LoopAsync(first, isOver, tally))));
    }

    private async Task LoopAsync(long first, Func<TimeSpan, bool> isOver, Tally tally)
    {
        for (var start = Stopwatch.GetTimestamp(); !isOver(Stopwatch.GetElapsedTime(first, start)); start = Stopwatch.GetTimestamp())
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                await request();
                tally.Add(Stopwatch.GetElapsedTime(start));
            }
            catch (Exception e)
            {
                tally.Add(e);
                await Task.Delay(PauseAfterError, cancellation);
            }
        }
    }

    private (double[] Servers, double Self, double Machine) CpuTimes() =>
        ([.. serverPids.Select(ProcessCpu.Seconds)], ProcessCpu.Seconds(Environment.ProcessId), ProcessCpu.MachineSeconds());

    /// <summary>Counts from many threads.</summary>
    private sealed class Tally
    {
        private const long MaxMicros = 60_000_000;
        private const int SignificantDigits = 3;
        private readonly LongConcurrentHistogram _micros = new(1, MaxMicros, SignificantDigits);
        private long _errors;
        private string? _firstError;

        public void Add(TimeSpan latency) => _micros.RecordValue(Math.Clamp((long)latency.TotalMicroseconds, 1, MaxMicros));

        public void Add(Exception error)
        {
            Interlocked.Increment(ref _errors);
            Interlocked.CompareExchange(ref _firstError, error.Message, null);
        }

        public DriveResult Result(double seconds, double serverCpu, double clientCpu, double otherCpu) => new(
            _micros.TotalCount, _errors, _firstError ?? "", seconds, PercentileMs(50), PercentileMs(99), PercentileMs(100), serverCpu, clientCpu, otherCpu);

        private double PercentileMs(double percent) => _micros.TotalCount == 0 ? 0 : _micros.GetValueAtPercentile(percent) / 1e3;
    }
}
