using System.Diagnostics;
using Actors.Hosting;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Benchmarks.Growth;

/// <summary>One process of the benchmark <c>growth</c>.</summary>
/// <param name="IsJournal">True for persistence ids, false for keys.</param>
/// <param name="Count">The number of keys or ids.</param>
/// <param name="Seconds">The length of each measurement, and of the load before it that does not count.</param>
/// <param name="MemoryMiB">The setting <c>actors.memory</c>.</param>
/// <param name="Fills">True for the process that writes the data. Another one then starts on its folder and measures.</param>
internal sealed record GrowthOrder(
    bool IsJournal, int Count, int Seconds, int MemoryMiB, string Folder = "", int Port = 0, bool Fills = false);

/// <param name="Micros">The processor time of the whole process for each operation.</param>
/// <param name="StartSeconds">From the start of the process to its first answer.</param>
/// <param name="StartBytes">The resident memory at that moment.</param>
/// <param name="PeakBytes">The most resident memory of the process.</param>
internal sealed record GrowthResult(Dictionary<string, double> Micros, double StartSeconds, long StartBytes, long PeakBytes);

/// <summary>Data of one kind, and the operations on it that are measured.</summary>
internal interface IGrowingData
{
    /// <summary>Each operation gets a random item, and returns how many operations it has made.</summary>
    IEnumerable<(string Name, int InFlight, Func<int, Task<int>> Run)> Operations { get; }

    /// <summary>Waits until the node answers.</summary>
    Task ReachAsync();

    Task WriteAsync(int item);
}

/// <summary>An application with a single node. It fills its store, or measures the operations on it.</summary>
internal static class GrowthNode
{
    public const string Command = "growth-node";

    private const int Writers = 512;
    private const int Seed = 1;

    public static async Task<GrowthResult> RunAsync(GrowthOrder order, CancellationToken cancellation)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("bench", akka => Configure(akka, order));
        using var host = builder.Build();
        await host.StartAsync(cancellation);
        var system = host.Services.GetRequiredService<ActorSystem>();
        IGrowingData data = order.IsJournal ? new GrowingJournal(system, order.Count) : new GrowingKeys(system);
        await data.ReachAsync();
        using var process = Process.GetCurrentProcess();
        var result = new GrowthResult([], (DateTime.Now - process.StartTime).TotalSeconds, process.WorkingSet64, 0);
        if (order.Fills)
        {
            var next = -1;
            result.Micros["fill"] = await MicrosAsync(Writers, async _ =>
            {
                var count = 0;
                for (int item; (item = Interlocked.Increment(ref next)) < order.Count; count++)
                    await data.WriteAsync(item).WaitAsync(cancellation);
                return count;
            });
        }

        foreach (var (name, inFlight, run) in order.Fills ? [] : data.Operations)
        {
            await RepeatAsync(inFlight, run, Seed);
            result.Micros[name] = await RepeatAsync(inFlight, run, Seed + inFlight);
        }

        process.Refresh();
        await host.StopAsync(cancellation);
        return result with { PeakBytes = process.PeakWorkingSet64 };

        Task<double> RepeatAsync(int inFlight, Func<int, Task<int>> run, int seed)
        {
            var clock = Stopwatch.StartNew();
            return MicrosAsync(inFlight, async caller =>
            {
                var (random, count) = (new Random(seed + caller), 0);
                while (clock.Elapsed.TotalSeconds < order.Seconds && !cancellation.IsCancellationRequested)
                    count += await run(random.Next(order.Count));
                return count;
            });
        }
    }

    private static async Task<double> MicrosAsync(int callers, Func<int, Task<int>> call)
    {
        var before = Environment.CpuUsage.TotalTime;
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(call));
        return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / counts.Sum();
    }

    private static void Configure(AkkaConfigurationBuilder akka, GrowthOrder order)
    {
        var options = new ReplicationOptions { Cluster = "bench", Node = "n1", DataDirectory = order.Folder };
        options.Memory = (long)order.MemoryMiB << 20;
        options.Nodes["n1"] = $"127.0.0.1:{order.Port}";
        if (!order.IsJournal)
            GrowingKeys.AddTo(options);
        akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", order.Port)
            .WithNodePart(options);
        if (order.IsJournal)
            akka.WithJournalPart();
    }
}
