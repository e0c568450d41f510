using System.Diagnostics;
using System.Runtime;
using System.Text.Json;
using Actors.Hosting;
using Akka.Actor;

namespace Actors.Benchmarks.Ageing;

/// <summary>What nodes have used since their start.</summary>
/// <param name="Tombstones">The deleted rows that scans of RocksDB have walked over.</param>
/// <param name="Allocated">The bytes of all managed objects so far.</param>
/// <param name="Compiled">The methods that the runtime has compiled.</param>
internal sealed record Usage(double CpuMicros, long Tombstones, long Allocated, long Compiled, Sizes Sizes);

/// <param name="Log">The files of the write-ahead log.</param>
/// <param name="Tables">All other files of the data folder.</param>
/// <param name="Heap">The managed memory after a full collection, or 0 without one.</param>
internal sealed record Sizes(long Log, long Tables, long Heap, long Resident);

/// <summary>Tells the measuring process the <see cref="Usage"/> of this node. A question of true asks for a full collection.</summary>
internal sealed class NodeProbe : ReceiveActor
{
    public const string Name = "probe";

    private static readonly TimeSpan SilenceLimit = TimeSpan.FromMinutes(3);

    public NodeProbe(string folder) => Receive<string>(question =>
    {
        var heap = bool.Parse(question) ? GC.GetTotalMemory(forceFullCollection: true) : 0;
        var log = BytesIn(Path.Combine(folder, "store", "log"));
        var usage = new Usage(
            Environment.CpuUsage.TotalTime.TotalMicroseconds, HostParts.Of(Context.System).Disk.SkippedTombstones,
            GC.GetTotalAllocatedBytes(), JitInfo.GetCompiledMethodCount(),
            new Sizes(log, BytesIn(folder) - log, heap, Environment.WorkingSet));
        Sender.Tell(JsonSerializer.Serialize(usage));
    });

    public static long BytesIn(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    /// <summary>The work of all nodes together, and the sizes of the largest one.</summary>
    public static async Task<Usage> AskAsync(ActorSystem system, IEnumerable<int> ports, bool collects)
    {
        var answers = await Task.WhenAll(ports.Select(port => AskAsync(system, port, $"{collects}")));
        var nodes = Array.ConvertAll(answers, answer => JsonSerializer.Deserialize<Usage>(answer)!);
        var sizes = Array.ConvertAll(nodes, node => node.Sizes);
        var largest = new Sizes(
            sizes.Max(size => size.Log), sizes.Max(size => size.Tables), sizes.Max(size => size.Heap), sizes.Max(size => size.Resident));
        return new Usage(
            nodes.Sum(node => node.CpuMicros), nodes.Sum(node => node.Tombstones), nodes.Sum(node => node.Allocated),
            nodes.Sum(node => node.Compiled), largest);
    }

    // Akka.Remote loses messages while a node starts, and when a busy machine breaks a connection.
    private static async Task<string> AskAsync(ActorSystem system, int port, string question)
    {
        var probe = system.ActorSelection($"akka.tcp://{system.Name}@127.0.0.1:{port}/user/{Name}");
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < SilenceLimit;)
        {
            var answer = probe.Ask<string>(question, TimeSpan.FromSeconds(3));
            await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (answer.IsCompletedSuccessfully)
                return await answer;
        }

        throw new BenchmarkException($"the node at port {port} has not answered for {SilenceLimit.TotalSeconds} s");
    }
}
