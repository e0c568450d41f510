using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>writes</c> and <c>reads</c>: throughput, latency and server CPU of several systems with the same number of requests in flight.</summary>
internal static class ThroughputRun
{
    public sealed record Options(
        Operation Operation, IReadOnlyList<string> Systems, IReadOnlyList<int> Outstanding, int Rounds, int Seconds,
        int? WarmupSeconds, int ValueBytes, bool HasHotKey, bool KeepsRunning);

    private sealed record Sample(int Round, string Target, int Synced, string Meaning, int Outstanding, DriveResult Result);

    /// <summary>The rounds of one target with one number of requests in flight.</summary>
    private sealed record Row(string Target, int Synced, int Outstanding, IReadOnlyList<DriveResult> Rounds)
    {
        public double PerSecond => Median(r => r.PerSecond);

        public double P50Ms => Median(r => r.P50Ms);

        public double P99Ms => Median(r => r.P99Ms);

        public double ServerMicros => Median(r => r.ServerMicrosPerOperation);

        public double BusiestMicros => Median(r => r.BusiestCpuSeconds * 1e6 / r.Operations);

        public double ClientMicros => Median(r => r.ClientMicrosPerOperation);

        public string RatioTo(Row peer, Func<DriveResult, double> value) =>
            Statistics.Ratio(Rounds.Select(value), peer.Rounds.Select(value));

        private double Median(Func<DriveResult, double> value) => Statistics.Median(Rounds.Select(value));
    }

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        SystemCatalog.Check<ILoadable>(options.Systems, Site.Loopback(report.DataFolder));
        if (options is { KeepsRunning: true, HasHotKey: true })
            throw new BenchmarkException("--hot-key needs a client process for each round: leave out --keep-running");
        var samples = options.KeepsRunning
            ? await MeasureRunningAsync(options, report, cancellation)
            : await MeasureAfreshAsync(options, report, cancellation);
        Print([.. samples.GroupBy(s => (s.Outstanding, s.Target)).OrderBy(g => g.Key.Outstanding)
            .Select(g => new Row(g.Key.Target, g.First().Synced, g.Key.Outstanding, [.. g.Select(s => s.Result)]))], options);
        Console.WriteLine();
        foreach (var (target, meaning) in samples.Select(s => (s.Target, s.Meaning)).Distinct())
            Console.WriteLine($"{target}: {meaning}");
        var noise = samples.Select(s => s.Result.OtherPercentOfMachine).ToArray();
        Console.WriteLine(
            $"CPU taken by other programs meanwhile: median {Statistics.Median(noise):f0} %, at most {noise.Max():f0} % of the machine");
        report.Close(samples);
    }

    private static async Task<List<Sample>> MeasureAfreshAsync(Options options, Report report, CancellationToken cancellation)
    {
        var samples = new List<Sample>();
        for (var round = 1; round <= options.Rounds; round++)
        {
            foreach (var name in options.Systems)
            {
                // Only one system runs at a time. So none disturbs another, and a noisy minute affects all of them.
                using var system = SystemCatalog.Create<ILoadable>(name, Site.Loopback(report.DataFolder));
                report.Measured(system.Version);
                await system.StartAsync(cancellation);
                await MeasureAsync(system, round, options, samples, cancellation);
            }
        }

        return samples;
    }

    private static async Task<List<Sample>> MeasureRunningAsync(Options options, Report report, CancellationToken cancellation)
    {
        var (systems, clients) = (new List<ILoadable>(), new List<ILoadClient>());
        try
        {
            var drivers = new List<(LoadTarget Target, Driver Driver)>();
            foreach (var name in options.Systems)
            {
                var system = SystemCatalog.Create<ILoadable>(name, Site.Loopback(report.DataFolder));
                systems.Add(system);
                report.Measured(system.Version);
                await system.StartAsync(cancellation);
                foreach (var target in await system.TargetsAsync(options.Operation, cancellation))
                {
                    clients.Add(await LoadClients.ConnectAsync(target, options.ValueBytes));
                    var order = OrderFor(system, target, options.Outstanding.Max(), options);
                    drivers.Add((target, await Driver.WarmAsync(clients[^1], order, cancellation)));
                }
            }

            return await TakeTurnsAsync(drivers, options);
        }
        finally
        {
            systems.ForEach(system => system.Dispose());
            foreach (var client in clients)
                await client.DisposeAsync();
        }
    }

    private static async Task<List<Sample>> TakeTurnsAsync(List<(LoadTarget Target, Driver Driver)> drivers, Options options)
    {
        var samples = new List<Sample>();
        var turns = from round in Enumerable.Range(1, options.Rounds)
                    from outstanding in options.Outstanding
                    from each in drivers
                    select (round, outstanding, each.Target, each.Driver);
        foreach (var (round, outstanding, target, driver) in turns)
        {
            var result = await driver.MeasureAsync(outstanding, options.Seconds);
            result.RequireNoErrors(target.Name);
            samples.Add(new Sample(round, target.Name, target.Synced, target.Meaning, outstanding, result));
        }

        return samples;
    }

    private static DriveOrder OrderFor(ILoadable system, LoadTarget target, int outstanding, Options options) => new(
        target, options.Operation, outstanding, options.WarmupSeconds, options.Seconds, options.ValueBytes,
        [.. system.Servers.Select(server => server.Pid)]);

    private static async Task MeasureAsync(ILoadable system, int round, Options options, List<Sample> samples, CancellationToken cancellation)
    {
        foreach (var target in await system.TargetsAsync(options.Operation, cancellation))
        {
            foreach (var outstanding in options.Outstanding)
            {
                var order = OrderFor(system, target, outstanding, options);
                var result = await ChildProgram.RunAsync<DriveOrder, DriveResult>(Machine.Loopback, Driver.Command, order with { HasHotKey = options.HasHotKey }, cancellation);
                result.RequireNoErrors(target.Name);
                Report.Progress($"round {round}/{options.Rounds} {target.Name} {outstanding} outstanding: {result.PerSecond:n0}/s");
                samples.Add(new Sample(round, target.Name, target.Synced, target.Meaning, outstanding, result));
            }
        }
    }

    private static void Print(IReadOnlyList<Row> rows, Options options)
    {
        var operation = options.Operation == Operation.Write ? "write" : "read";
        Report.Table(
            $"{options.Operation}s of {options.ValueBytes} bytes: medians of {options.Rounds} rounds of {options.Seconds} s",
            ["outstanding", "system", "copies synced",
                $"{operation}s/s", "min to max", "p50 ms", "p99 ms", $"server CPU µs/{operation}", "of the busiest",
                $"client CPU µs/{operation}"],
            rows.Select(r => new[]
            {
                $"{r.Outstanding}", r.Target, $"{r.Synced}",
                $"{r.PerSecond:n0}", $"{r.Rounds.Min(x => x.PerSecond):n0} to {r.Rounds.Max(x => x.PerSecond):n0}",
                $"{r.P50Ms:f2}", $"{r.P99Ms:f2}", $"{r.ServerMicros:f1}", $"{r.BusiestMicros:f2}", $"{r.ClientMicros:f1}",
            }));

        var ours = rows[0].Target;
        var pairs = from row in rows
                    where row.Target == ours
                    from peer in rows
                    where peer.Target != ours && peer.Outstanding == row.Outstanding
                    select (row, peer);
        if (pairs.Any())
        {
            Report.Table(
                Statistics.RatiosTitle,
                ["outstanding", "pair", "copies synced", $"{operation}s/s", "p50", "p99", "server CPU"],
                pairs.Select(p => new[]
                {
                    $"{p.row.Outstanding}", $"{ours} ÷ {p.peer.Target}", $"{p.row.Synced} and {p.peer.Synced}",
                    p.row.RatioTo(p.peer, r => r.PerSecond), p.row.RatioTo(p.peer, r => r.P50Ms),
                    p.row.RatioTo(p.peer, r => r.P99Ms), p.row.RatioTo(p.peer, r => r.ServerMicrosPerOperation),
                }));
        }
    }
}
