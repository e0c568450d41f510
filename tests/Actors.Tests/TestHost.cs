using System.Diagnostics;
using System.Globalization;
using Actors.Tests.DeliveryTests;
using Actors.Tests.ReplicationTests;
using Actors.Tests.SimulationTests;

namespace Actors.Tests;

/// <summary>The commands of the test assembly when a test starts it as a separate process.</summary>
internal static class TestHost
{
    /// <summary>Runs the determinism scenario for each given seed, and prints one line for each.</summary>
    public const string RunScenario = "run-scenario";

    /// <summary>Runs the swarm of primary-backup for each given seed, and prints one line for each.</summary>
    public const string RunSwarm = "run-swarm";

    /// <summary>Starts this assembly as a separate process. The caller must read its standard output.</summary>
    public static Process Start(IEnumerable<string> args) =>
        Process.Start(new ProcessStartInfo("dotnet", ["exec", typeof(TestHost).Assembly.Location, .. args]) { RedirectStandardOutput = true })!;

    private static int Main(string[] args)
    {
        if (args is [KilledProcessTests.Run, .. var link])
            return KilledProcessTests.Serve(link);
        Func<long, string>? run = args.FirstOrDefault() switch
        {
            RunScenario => seed => Scenario.Run(seed),
            RunSwarm => PrimaryBackupSwarmTests.Summary,
            _ => null,
        };
        if (run is null)
        {
            Console.Error.WriteLine($"usage: dotnet exec Actors.Tests.dll {RunScenario}|{RunSwarm} SEED...");
            return 2;
        }

        foreach (var seed in args.Skip(1))
            Console.WriteLine(run(long.Parse(seed, CultureInfo.InvariantCulture)));
        return 0;
    }
}
