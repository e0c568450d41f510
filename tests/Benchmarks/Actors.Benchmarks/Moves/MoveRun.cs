using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Moves;

/// <summary><c>moves</c>: a third of all keys moves to another shard, while clients add to counters. Each answered addition must count once.</summary>
internal static class MoveRun
{
    private const int Counters = 10_000;
    private const int ValueBytes = 1_000;
    private const int FillOutstanding = 256;
    private static readonly TimeSpan Before = TimeSpan.FromSeconds(5);

    public sealed record Options(int Times, int Megabytes, int Outstanding, bool HasPeer);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        var site = Site.Loopback(report.DataFolder);
        var rows = new List<string[]>();
        foreach (var system in options.HasPeer ? (Func<IShardedSystem>[])[() => new ActorsShards(site), () => new RedisShards(site), () => new AkkaSharding()] : [() => new ActorsShards(site)])
        {
            await using var sharded = system();
            report.Measured(sharded.Version);
            await sharded.StartAsync(cancellation);
            rows.Add(await MeasureAsync(sharded, options, cancellation));
        }

        Report.Table(
            $"A third of {options.Megabytes} MB moves, with {options.Outstanding} additions in flight",
            ["system", "moves", "seconds (p50)", "additions/s before", "meanwhile", "ratio", "longest wait, ms (p50)", "max", "failed", "lost", "repeated"],
            rows);
        report.Close(rows);
    }

    private static async Task<string[]> MeasureAsync(IShardedSystem system, Options options, CancellationToken cancellation)
    {
        var value = new byte[ValueBytes];
        Random.Shared.NextBytes(value);
        await Parallel.ForAsync(0, options.Megabytes * 1_000_000 / ValueBytes, new ParallelOptions { MaxDegreeOfParallelism = FillOutstanding, CancellationToken = cancellation }, async (i, _) => await system.FillAsync($"value-{i}", value));
        var load = new Additions(system, options.Outstanding);
        await Warmup.RunAsync(null, async step =>
        {
            load.Begin();
            await Task.Delay(1000 * step, cancellation);
            return load.End().PerSecond;
        });
        var (before, meanwhile, waits, seconds) = (new List<double>(), new List<double>(), new List<double>(), new List<double>());
        for (var time = 0; time < options.Times; time++)
        {
            load.Begin();
            await Task.Delay(Before, cancellation);
            before.Add(load.End().PerSecond);
            load.Begin();
            var clock = Stopwatch.StartNew();
            await system.MoveAsync(cancellation);
            seconds.Add(clock.Elapsed.TotalSeconds);
            var (perSecond, longest) = load.End();
            meanwhile.Add(perSecond);
            waits.Add(longest.TotalMilliseconds);
            Report.Progress($"{system.Name} {time + 1}/{options.Times}: {seconds[^1]:f1} s, {perSecond:f0}/s after {before[^1]:f0}/s, longest wait {waits[^1]:f0} ms");
        }

        var (failed, counted) = await load.StopAsync();
        var (lost, repeated) = (0L, 0L);
        for (var counter = 0; counter < Counters; counter++)
        {
            var difference = await system.ReadAsync(Counter(counter)) - counted[counter].Answered;
            lost += Math.Max(0, -difference);
            repeated += Math.Max(0, difference - counted[counter].Failed);
        }

        return
        [
            system.Name, $"{options.Times}", $"{Statistics.Percentile(seconds, 50):f1}", $"{before.Average():f0}", $"{meanwhile.Average():f0}", $"{meanwhile.Average() / before.Average():f2}",
            $"{Statistics.Percentile(waits, 50):f0}", $"{waits.Max():f0}", $"{failed}", $"{lost}", $"{repeated}",
        ];
    }

    private static string Counter(int number) => $"counter-{number}";

    /// <summary>Clients that add to random counters without a pause.</summary>
    private sealed class Additions
    {
        private readonly (long Answered, long Failed)[] _counted = new (long, long)[Counters];
        private readonly Task _clients;
        private volatile bool _isOver;
        private long _done;
        private long _longest;
        private long _start;

        public Additions(IShardedSystem system, int outstanding)
            => _clients = Task.WhenAll(Enumerable.Range(0, outstanding).Select(_ => Task.Run(() => AddAsync(system))));

        public void Begin() => (_done, _longest, _start) = (0, 0, Stopwatch.GetTimestamp());

        public (double PerSecond, TimeSpan Longest) End() => (_done / Stopwatch.GetElapsedTime(_start).TotalSeconds, new TimeSpan(Volatile.Read(ref _longest)));

        public async Task<(long Failed, (long Answered, long Failed)[] Counted)> StopAsync()
        {
            _isOver = true;
            await _clients;
            return (_counted.Sum(counter => counter.Failed), _counted);
        }

        private async Task AddAsync(IShardedSystem system)
        {
            while (!_isOver)
            {
                var (counter, start) = (Random.Shared.Next(Counters), Stopwatch.GetTimestamp());
                try
                {
                    await system.IncrementAsync(Counter(counter));
                    Interlocked.Increment(ref _counted[counter].Answered);
                }
                catch (Exception e) when (e is InvalidDataException or StackExchange.Redis.RedisException or TimeoutException or Akka.Actor.AskTimeoutException)
                {
                    Interlocked.Increment(ref _counted[counter].Failed);
                }

                Interlocked.Increment(ref _done);
                for (long took = Stopwatch.GetElapsedTime(start).Ticks, longest = Volatile.Read(ref _longest); took > longest; longest = Volatile.Read(ref _longest))
                    Interlocked.CompareExchange(ref _longest, took, longest);
            }
        }
    }
}
