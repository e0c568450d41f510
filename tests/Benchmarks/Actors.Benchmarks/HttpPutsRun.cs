using System.Text.Json;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;
using Actors.Hosting.Http;

namespace Actors.Benchmarks;

/// <summary><c>http</c>: puts over HTTP, singly and many in a request, beside the native client with as many puts in flight.</summary>
internal static class HttpPutsRun
{
    private const int ValueBytes = 100;
    private static readonly byte[] Value = LoadClients.Value(ValueBytes);
    private static readonly string[] Keys = [.. Enumerable.Range(0, LoadClients.Keys).Select(LoadClients.Key)];

    public sealed record Options(int Puts, int Requests, int Rounds, int Seconds, int? WarmupSeconds);

    /// <param name="Puts">The puts in each request.</param>
    private sealed record Sample(string Client, int Puts, DriveResult Result);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        if (options.Puts > PutsEndpoint.MaxPuts)
            throw new BenchmarkException($"--puts must be at most {PutsEndpoint.MaxPuts}");
        using var system = new ActorsCluster(Site.Loopback(report.DataFolder));
        report.Measured(system.Version);
        await system.StartAsync(cancellation);
        var group = new Uri($"{system.UrlOf((await system.WholeAsync(cancellation)).Leader)}/v1/groups/default/");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = group, Timeout = LoadClients.Timeout };
        var target = (await system.TargetsAsync(Operation.Write, cancellation))[0];
        await using var native = await LoadClients.ConnectAsync(target, ValueBytes);
        (string Name, int Puts, Func<Task> Request)[] clients =
        [
            ("native", 1, () => native.WriteAsync(NextKey())),
            ("HTTP POST", options.Puts, () => PutManyAsync(http, options.Puts)),
            ("HTTP PUT", 1, () => PutAsync(http)),
        ];

        var samples = new List<Sample>();
        for (var round = 1; round <= options.Rounds; round++)
        {
            foreach (var (name, puts, request) in clients)
            {
                var driver = new Driver(request, [.. system.Servers.Select(server => server.Pid)], cancellation);
                var outstanding = options.Requests * options.Puts / puts;
                await driver.WarmUpAsync(outstanding, round == 1 ? options.WarmupSeconds : 0);
                var result = await driver.MeasureAsync(outstanding, options.Seconds);
                result.RequireNoErrors(name);
                Report.Progress($"round {round}/{options.Rounds} {name}: {result.PerSecond * puts:n0} puts/s");
                samples.Add(new Sample(name, puts, result));
            }
        }

        Print(samples, options, target.Meaning);
        report.Close(samples);
    }

    private static int NextKey() => Random.Shared.Next(Keys.Length);

    private static async Task PutAsync(HttpClient http)
    {
        using var answer = await http.PutAsync($"keys/{Keys[NextKey()]}", new ByteArrayContent(Value));
        answer.EnsureSuccessStatusCode();
    }

    private static async Task PutManyAsync(HttpClient http, int count)
    {
        var puts = new PutList([.. Enumerable.Range(0, count).Select(_ => new PutEntry { Key = Keys[NextKey()], ValueBase64 = Value })]);
        using var answer = await http.PostAsync("puts", new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(puts, PutList.Json)));
        if (!answer.IsSuccessStatusCode)
            throw new InvalidDataException(await answer.Content.ReadAsStringAsync());
    }

    private static void Print(List<Sample> samples, Options options, string meaning)
    {
        var rows = samples.GroupBy(sample => (sample.Client, sample.Puts)).ToList();
        Report.Table(
            $"Puts of {ValueBytes} bytes on three nodes, {options.Requests * options.Puts} in flight: "
                + $"medians of {options.Rounds} rounds of {options.Seconds} s; {meaning}",
            ["client", "puts in a request", "puts/s", "÷ native", "p99 ms", "server CPU µs/put", "client CPU µs/put", "other programs %"],
            rows.Select(row => new[]
            {
                row.Key.Client, $"{row.Key.Puts}", $"{Rate(row):n0}", $"{Rate(row) / Rate(rows[0]):f2}",
                $"{Statistics.Median(row.Select(s => s.Result.P99Ms)):f2}",
                $"{Statistics.Median(row.Select(s => s.Result.ServerMicrosPerOperation / s.Puts)):f1}",
                $"{Statistics.Median(row.Select(s => s.Result.ClientMicrosPerOperation / s.Puts)):f1}",
                $"{Statistics.Median(row.Select(s => s.Result.OtherPercentOfMachine)):f0}",
            }));

        static double Rate(IEnumerable<Sample> row) => Statistics.Median(row.Select(s => s.Result.PerSecond * s.Puts));
    }
}
