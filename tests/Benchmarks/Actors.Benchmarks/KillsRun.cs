using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>kills</c>: nodes are killed under the load of <c>new-keys</c>. The run fails when an answered write is missing.</summary>
internal sealed class KillsRun(ActorsCluster cluster, CancellationToken cancellation)
{
    private const int ValueBytes = 100;
    private const int Outstanding = 256;
    private const int KeysWhileReturning = 2_000;

    /// <summary>Answers of killed nodes arrive within this time, and no node starts within it.</summary>
    private static readonly TimeSpan LastAnswers = TimeSpan.FromMilliseconds(300);

    private readonly YcsbRecords _records = new(1, ValueBytes);
    private readonly ConcurrentQueue<int> _answered = new();
    private int _last;
    private volatile int _mostKeys;     // otherwise a slow return of a node would make each later one slower

    /// <param name="AllEvery">One of so many strikes kills all nodes, and each other one kills one node.</param>
    /// <param name="Keys">The mean number of answered writes between two strikes.</param>
    public sealed record Options(IReadOnlyList<string> Systems, int Strikes, int AllEvery, int Keys, int Rounds, int Seed);

    /// <param name="Restarts">The seconds from each kill of all nodes to the first answered write.</param>
    private sealed record Sample(string System, int Keys, List<double> Restarts);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        SystemCatalog.Check<ActorsCluster>(options.Systems, Site.Loopback(report.DataFolder));
        Report.Progress($"--seed {options.Seed}");
        var samples = new List<Sample>();
        foreach (var name in Enumerable.Repeat(options.Systems, options.Rounds).SelectMany(round => round))
        {
            using var cluster = SystemCatalog.Create<ActorsCluster>(name, Site.Loopback(report.DataFolder));
            report.Measured(cluster.Version);
            await cluster.StartAsync(cancellation);
            samples.Add(await new KillsRun(cluster, cancellation).MeasureAsync(options));
        }

        var systems = samples.GroupBy(sample => sample.System).ToList();
        Report.Table(
            "From a kill of all nodes to the first answered write",
            ["system", "strikes", "of all nodes", "answered keys, all read back", "median s", "longest s", $"{systems[0].Key} ÷ this"],
            from system in systems
            let times = system.SelectMany(sample => sample.Restarts).ToList()
            select new[]
            {
                system.Key, $"{options.Strikes * options.Rounds}", $"{times.Count}", $"{system.Sum(sample => sample.Keys):n0}",
                $"{Statistics.Median(times):f1}", $"{times.Max():f1}",
                system == systems[0] ? "" : Statistics.Ratio(systems[0].SelectMany(sample => sample.Restarts), times),
            });
        report.Close(samples);
    }

    private async Task<Sample> MeasureAsync(Options options)
    {
        var target = (await cluster.TargetsAsync(Operation.Write, cancellation))[0];
        await using var client = new ActorsLoadClient(target.Endpoints, ValueBytes);
        var striking = StrikeAsync(options);
        await new Driver(() => WriteAsync(client), [], cancellation).MeasureAsync(Outstanding, _ => striking.IsCompleted);
        var restarts = await striking;
        var reading = new ParallelOptions { MaxDegreeOfParallelism = Outstanding, CancellationToken = cancellation };
        try
        {
            await Parallel.ForEachAsync(_answered, reading, async (key, _) => await _records.ReadAsync(client, key));
        }
        catch (InvalidDataException e)
        {
            throw new BenchmarkException($"{cluster.Name}: a read of an answered write failed with: {e.Message}");
        }

        // The reads have seen only the leader's copy.
        var command = NodeProgram.CommandLine("verify", "--at", cluster.UrlOf(0));
        using var check = Process.Start(command[0], command[1..]);
        await check.WaitForExitAsync(cancellation);
        return check.ExitCode == 0
            ? new Sample(cluster.Name, _answered.Count, restarts)
            : throw new BenchmarkException($"{cluster.Name}: 'actors verify' has not found equal replicas");
    }

    private async Task WriteAsync(ActorsLoadClient client)
    {
        if (_answered.Count >= _mostKeys)
        {
            await Task.Delay(LastAnswers, cancellation);
            return;
        }

        var key = Interlocked.Increment(ref _last);
        await _records.WriteAsync(client, key);
        _answered.Enqueue(key);
    }

    private async Task<List<double>> StrikeAsync(Options options)
    {
        var (random, restarts) = (new Random(options.Seed), new List<double>());
        for (var strike = 0; strike < options.Strikes; strike++)
        {
            _mostKeys = int.MaxValue;
            await AnswersAsync((options.Keys / 2) + random.Next(options.Keys));
            var killsAll = strike % options.AllEvery == 0;
            var victims = killsAll ? cluster.Servers : [cluster.Servers[random.Next(cluster.Servers.Count)]];
            var clock = Stopwatch.StartNew();
            Parallel.ForEach(victims, server => server.Kill());
            Parallel.ForEach(victims, server => server.Start());
            await Task.Delay(LastAnswers, cancellation);
            await AnswersAsync(1);
            if (killsAll)
                restarts.Add(clock.Elapsed.TotalSeconds);
            _mostKeys = _answered.Count + KeysWhileReturning;
            await cluster.WholeAsync(cancellation);
            Report.Progress($"strike {strike + 1}: whole after {clock.Elapsed.TotalSeconds:f1} s, {_answered.Count:n0} keys");
        }

        return restarts;
    }

    private Task<ActorsCluster> AnswersAsync(int count)
    {
        var goal = _answered.Count + count;
        return Wait.ForAsync(
            $"{cluster.Name} answers too few writes", cluster.Servers, () => Task.FromResult(_answered.Count >= goal ? cluster : null),
            cancellation);
    }
}
