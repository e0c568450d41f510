using System.Diagnostics;
using Actors.Benchmarks.Limping;

namespace Actors.Benchmarks.Systems;

/// <summary><c>--cloud</c>: runs a command again, with all its servers on the simulated disks and network of a cloud.</summary>
internal static class CloudProfile
{
    /// <summary><c>slow-disks.c</c> has the figures of the disk.</summary>
    public const string Description =
        "a simulated cloud: syncs of 2 ms, reads of 1 ms, 3,000 IOPS, data ten times the memory, and a round trip of 1 ms";

    public const int DataPerMemory = 10;

    private const string Variable = "ACTORS_BENCHMARKS_IN_CLOUD";
    private const double OneWayMs = 0.5;

    /// <summary>The others make networks or disks of their own.</summary>
    public static IReadOnlyList<string> Commands { get; } =
        ["writes", "reads", "new-keys", "ycsb", "persistence", "projection", "application", "journal", "transfer", "restore"];

    /// <summary>True in the second run of the command, and in all its children.</summary>
    public static bool IsOn => Environment.GetEnvironmentVariable(Variable) is not null;

    public static PacketRelay NewRelay()
    {
        var relay = new PacketRelay(seed: 0);
        relay.Degrade(lossPercent: 0, OneWayMs);
        return relay;
    }

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, string dataParent, CancellationToken cancellation)
    {
        if (!Environment.IsPrivilegedProcess)
            throw new BenchmarkException("--cloud needs a network namespace, which only root may make: run as root");
        var tools = Directory.CreateTempSubdirectory("actors-bench-");
        try
        {
            using var relay = NewRelay();
            using var network = Network.Create(Network.OfThisProcess, count: 1, relay);
            network.RelayLoopback();
            var data = Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataParent));
            string[] disks = [SlowDisks.Compile(tools.FullName), "--cloud", data];
            var line = (Machine.In(network, 1) with { Launcher = disks }).CommandLine([.. ChildProgram.CommandLine, .. arguments]);
            using var child = Process.Start(new ProcessStartInfo(line[0], line[1..]) { Environment = { [Variable] = "1" } })!;
            using var atCancel = cancellation.Register(() => ChildProgram.Terminate(child));
            await child.WaitForExitAsync(CancellationToken.None);
            return child.ExitCode;
        }
        finally
        {
            tools.Delete(recursive: true);
        }
    }
}
