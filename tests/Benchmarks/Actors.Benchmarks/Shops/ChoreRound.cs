using System.Diagnostics;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Shops;

/// <param name="Through">The interface, such as <c>HTTP</c>.</param>
/// <param name="CpuMs">The processor time of the three nodes during the whole measurement.</param>
internal sealed record ChoreTime(string What, string Through, double Ms, double CpuMs);

/// <summary>Times the operations that have no rate, through each interface that has them.</summary>
internal sealed class ChoreRound(ShopCluster cluster, ShopRun.Options options, CancellationToken cancellation) : IDisposable
{
    private const int FewEntities = 1_000;
    private const int FillBatch = 5_000;
    private const int Repetitions = 5;
    private const string Http = "HTTP";
    private const string ByTool = "tool";

    private static readonly string Api = $"http://{Network.Address(1)}:{ShopStatus.ApiPort}";
    private static readonly (string Name, int Node)[] Callers = [("library", 1), ("thin client", ShopClient.FrontEnd)];

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(3) };
    private readonly List<ChoreTime> _times = [];
    private int _diaries;

    public async Task<List<ChoreTime>> RunAsync()
    {
        await cluster.StartFrontEndAsync(cancellation);
        await RecordAsync("status", ByTool, () => MedianAsync(() => RunTool("status")));
        await FillAsync(0, FewEntities);
        await ListAndPurgeAsync(FewEntities);
        await FillAsync(FewEntities, options.Entities);
        await ListAndPurgeAsync(options.Entities);
        foreach (var entries in (int[])[10, 10_000])
            await ShowAndEraseAsync(entries);
        foreach (var listeners in (int[])[1, 1_000])
            await ListenAsync(listeners);
        foreach (var (name, node) in Callers)
            await RecordAsync("live list beside 1,000 other lists", name, () => AskAsync(node, "live/time?listeners=1&others=1000"));
        return _times;
    }

    public void Dispose() => _http.Dispose();

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        return clock.Elapsed.TotalMilliseconds;
    }

    private static Task<double> MedianAsync(Func<Task> work) => MedianOfAsync(() => TimeAsync(work));

    private static async Task<double> MedianOfAsync(Func<Task<double>> time)
    {
        List<double> times = [];
        while (times.Count < Repetitions)
            times.Add(await time());
        return Statistics.Median(times);
    }

    private static Task<string> RunTool(params string[] arguments) =>
        Task.FromResult(Tool.Dotnet.Run([NodeProgram.Built, .. arguments, "--at", Api]));

    private async Task FillAsync(int from, int to)
    {
        foreach (var some in Enumerable.Range(from, to - from).Chunk(FillBatch))
            await cluster.Client.RunAsync<bool>(node: 1, $"fill?prefix=u&from={some[0]}&to={some[^1] + 1}&closes=false", cancellation);
    }

    private async Task ListAndPurgeAsync(int entities)
    {
        await RecordAsync($"list of {entities:n0} ids", Http, () => TimeAsync(() => ListAsync(entities)));
        await RecordAsync($"list of {entities:n0} ids", ByTool, () => TimeAsync(() => RunTool("entity", "list", "users")));
        await EraseAsync(node: 1, entries: 1);
        await RecordAsync($"purge beside {entities:n0} users", ByTool, () => TimeAsync(() => RunTool("purge")));
    }

    private async Task ListAsync(int entities)
    {
        var listed = 0;
        for (var after = ""; after is not null;)
        {
            var url = $"{Api}/v1/journals/persistence/entities?type=users&limit=1000&after={after}";
            var page = await _http.GetFromJsonAsync<JsonElement>(url, cancellation);
            listed += page.GetProperty("entities").GetArrayLength();
            after = page.TryGetProperty("continueWith", out var next) ? next.GetString() : null;
        }

        if (listed != entities)
            throw new BenchmarkException($"the list has {listed} of {entities} ids");
    }

    private async Task ShowAndEraseAsync(int entries)
    {
        var id = await WriteDiaryAsync(entries);
        var url = $"{Api}/v1/journals/persistence/entity?type=diaries&id={id}";
        await RecordAsync($"show of {entries:n0} events", Http, () => MedianAsync(() => _http.GetByteArrayAsync(url, cancellation)));
        await RecordAsync($"show of {entries:n0} events", ByTool, () => MedianAsync(() => RunTool("entity", "show", "diaries", id)));
        foreach (var (name, node) in Callers)
            await RecordAsync($"erasure of {entries:n0} events", name, () => MedianOfAsync(() => EraseAsync(node, entries)));
    }

    private async Task<string> WriteDiaryAsync(int entries)
    {
        var id = $"d{++_diaries}";
        await cluster.Client.RunAsync<bool>(node: 1, $"diaries/{id}/write?entries={entries}", cancellation);
        return id;
    }

    private async Task<double> EraseAsync(int node, int entries) => await AskAsync(node, $"diaries/{await WriteDiaryAsync(entries)}/erase");

    private async Task ListenAsync(int listeners)
    {
        foreach (var (what, route) in (ValueTuple<string, string>[])[("topic", "news"), ("live list", "live")])
        {
            var row = $"{what} with {listeners:n0} listening";
            foreach (var (name, node) in Callers)
                await RecordAsync(row, name, () => AskAsync(node, $"{route}/time?listeners={listeners}&others=0"));
            await RecordAsync(row, Http, () => new Audience(listeners, stop => EventsAsync(route, stop))
                .MeasureAsync(number => cluster.Client.SendAsync(HttpMethod.Get, node: 1, $"{route}/{number}", cancellation)));
        }
    }

    private async IAsyncEnumerable<long> EventsAsync(string route, [EnumeratorCancellation] CancellationToken stop)
    {
        await using var body = await _http.GetStreamAsync($"{ShopClient.UrlOf(1)}/{route}", stop);
        await foreach (var item in SseParser.Create(body).EnumerateAsync(stop))
            yield return long.Parse(item.Data, CultureInfo.InvariantCulture);
    }

    private Task<double> AskAsync(int node, string path) => cluster.Client.RunAsync<double>(node, path, cancellation);

    private async Task RecordAsync(string what, string through, Func<Task<double>> measure)
    {
        var before = cluster.CpuSeconds();
        _times.Add(new ChoreTime(what, through, await measure(), 1_000 * (cluster.CpuSeconds() - before)));
        cluster.Log($"{what}, {through}: {_times[^1].Ms:n1} ms; the nodes took {_times[^1].CpuMs:n0} ms");
    }
}
