using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Three processes of <see cref="MarketProgram"/> and a front end. Each reply is compared with its request.</summary>
[Collection(nameof(Undisturbed))]
public sealed class OverloadTests(ITestOutputHelper output) : IDisposable
{
    private const int FrontEnd = 4;
    private const int FloodSeconds = 40;

    private static readonly string Current = typeof(MarketProgram).Assembly.Location;
    private static readonly int[] Processes = [1, 2, 3, FrontEnd];

    private static readonly Errand[] Mix =
    [
        .. Enumerable.Repeat(Errand.Read, 8), .. Enumerable.Repeat(Errand.LargeRead, 4), .. Enumerable.Repeat(Errand.Write, 4),
        .. Enumerable.Repeat(Errand.NewEntity, 3),
    ];

    private readonly TemplateCluster _market = new("") { ThinClients = [FrontEnd] };
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(5) };
    private readonly List<MemoryLimit> _limits = [];
    private int _seed = Random.Shared.Next(1_000_000);

    // The rates and times are printed. Only what no speed of the machine excuses is asserted.
    [LongFact]
    public Task Ten_times_the_peak_load_is_refused_within_512_MiB_and_leaves_no_backlog() => WithSmallMemoryAsync(async () =>
    {
        var flooding = await BeginFloodAsync(FrontEnd);
        await Task.Delay(TimeSpan.FromSeconds(FloodSeconds + 5));
        await ProbeAsync("5 s after", FrontEnd);
        var overload = await flooding;

        var unanswered = overload.Others.Where(other => other.Key != Crowd.Cancelled).Sum(other => other.Value);
        Assert.InRange(unanswered, 0, overload.Refused.Count / 100);
        await RequireOthersPassAsync(FrontEnd);
    });

    // Its calls of its own entities take no credit, and its refusals take the processor from them. So it may need longer to recover.
    [LongFact]
    public Task A_node_that_floods_the_cluster_itself_stays_within_512_MiB() => WithSmallMemoryAsync(async () =>
    {
        await await BeginFloodAsync(from: 1);

        await ProbeAsync("after", from: 1);
        await RequireOthersPassAsync(from: 1);
    });

    [LongFact]
    public Task A_crawler_of_new_ids_stays_within_512_MiB() => WithSmallMemoryAsync(async () =>
    {
        for (var entities = 0; entities < 300_000;)
            entities += RequireAllServed(await RunAsync("crawl", FrontEnd, new Load(0, Seconds: 30, [Errand.NewEntity], Callers: 128)));

        Assert.Contains("idle ones are passivated early", _market.Logs, StringComparison.Ordinal);
    });

    [LongTheory]
    [InlineData(1, FrontEnd)]
    [InlineData(2, 3)]
    public async Task Processes_of_the_last_release_work_on_both_sides_of_a_connection(int one, int other)
    {
        var released = await ReleasedCommit.BuildMarketAsync(ReleasedCommit.Latest);
        await _market.WithLogsAsync(output, async () =>
        {
            foreach (var process in Processes)
                Launch(process == one || process == other ? released : Current, process);
            await _market.AwaitHealthAsync(Processes);

            foreach (var from in Processes)
            {
                var report = await RunAsync($"from {from}", from, new Load(0, Seconds: 5, Mix, Callers: 64, Cancels: 0.1));
                Assert.Equal(report.Offered, report.Served.Count + report.Others.GetValueOrDefault(Crowd.Cancelled));
                RequireAllServed(await RunAsync($"burst from {from}", from, new Load(0, Seconds: 0, [Errand.LargeRead], Callers: 400)));
            }
        });
    }

    public void Dispose()
    {
        _http.Dispose();
        _market.Dispose();
        _limits.ForEach(limit => limit.Dispose());
    }

    private static int RequireAllServed(LoadReport report)
    {
        Assert.Equal(report.Offered, report.Served.Count + report.Late);
        return report.Offered;
    }

    private void Launch(string program, int process)
    {
        _market.Arguments = [.. program == Current ? ["market"] : (string[])[], .. process == FrontEnd ? ["--FrontEnd=yes"] : (string[])[]];
        _market.Launch(program, process);
    }

    /// <summary>Measures the peak rate, and returns when ten times as many calls begin to come.</summary>
    private async Task<Task<LoadReport>> BeginFloodAsync(int from)
    {
        await RunAsync("warm-up", from, new Load(0, Seconds: 20, Mix, Callers: 64));
        var peak = await PeakRateAsync(from);
        await ProbeAsync("before", from);
        return FloodAsync();

        async Task<LoadReport> FloodAsync()
        {
            var flood = new Load(0, FloodSeconds, [.. Mix, Errand.SlowEntity], Rate: 10 * peak, Cancels: 0.1);
            var report = await RunAsync("overload", from, flood);
            var served = (double)report.Served.Count / FloodSeconds;
            output.WriteLine($"peak {peak:F0}/s, offered {report.Offered / FloodSeconds}/s, served {served:F0}/s: {served / peak:F2}");
            Assert.All(flood.Mix, errand => Assert.True(report.ServedErrands.ContainsKey(errand), $"no {errand} was served"));
            return report;
        }
    }

    private async Task<double> PeakRateAsync(int from)
    {
        const int Seconds = 10;
        var few = await RunAsync("64 callers", from, new Load(0, Seconds, Mix, Callers: 64));
        var many = await RunAsync("256 callers", from, new Load(0, Seconds, Mix, Callers: 256));
        return (double)Math.Max(RequireAllServed(few), RequireAllServed(many)) / Seconds;
    }

    private async Task ProbeAsync(string when, int from)
    {
        var slow = RunAsync($"{when}, the slow entity", from, new Load(0, Seconds: 2, [Errand.SlowEntity], Callers: 1));
        RequireAllServed(await RunAsync(when, from, new Load(0, Seconds: 2, Mix, Callers: 4)));
        RequireAllServed(await slow);
    }

    private async Task RequireOthersPassAsync(int from)
    {
        var flood = RunAsync("only the slow entity", from, new Load(0, Seconds: 15, [Errand.SlowEntity], Rate: 2_000));
        RequireAllServed(await RunAsync("others meanwhile", from, new Load(0, Seconds: 15, Mix, Callers: 16)));
        Assert.NotEqual(0, (await flood).Refused.Count);
    }

    // An evicted process ends, and so does one beyond its limit. Neither would answer.
    private Task WithSmallMemoryAsync(Func<Task> test) => _market.WithLogsAsync(output, async () =>
    {
        foreach (var process in Processes)
        {
            _limits.Add(new MemoryLimit(bytes: 512 << 20));
            _market.Launcher = _limits[^1].Launcher;
            Launch(Current, process);
        }

        try
        {
            await _market.AwaitHealthAsync(Processes);
            await test();
            await _market.AwaitHealthAsync(Processes);
        }
        finally
        {
            output.WriteLine($"peak memory without files, in MiB: {string.Join(", ", _limits.Select(limit => limit.PeakBytes >> 20))}");
        }
    });

    private async Task<LoadReport> RunAsync(string name, int from, Load load)
    {
        var seed = Interlocked.Increment(ref _seed);
        using var answer = await _http.PostAsJsonAsync($"{_market.UrlOf(from)}/load", load with { Seed = seed });
        var report = (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<LoadReport>())!;
        output.WriteLine($"{name}, seed {seed}: {JsonSerializer.Serialize(report)}");
        Assert.DoesNotContain(Crowd.Wrong, report.Others.Keys);
        return report;
    }
}
