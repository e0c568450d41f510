using Actors.TestKit;
using Actors.Tests.SimulationTests;

namespace Actors.Tests;

/// <summary>Runs a swarm over many seeds. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
internal static class Sweeps
{
    /// <summary>Runs the seeds of <see cref="SeedsAttribute.Swept"/>, and fails the test at the first violation.</summary>
    public static async Task<SwarmSweep> RunAsync(Swarm swarm, int count, SwarmOptions? options = null)
    {
        var seeds = SeedsAttribute.Swept(count);
        var sweep = new SwarmSweep(seeds[0], seeds[^1]) { Swarm = swarm, Options = options ?? new SwarmOptions(), StopsAtFirst = true };

        await sweep.RunAsync();

        if (sweep.Violations is [var violation, ..])
            Assert.Fail(Explained(sweep, violation));
        return sweep;
    }

    /// <summary>A sweep of at least <paramref name="seeds"/> seeds must have seen every event that its swarm names.</summary>
    /// <remarks><see cref="SwarmSweep.NeverSeen"/> cannot check this, because it is empty below <see cref="SwarmSweep.SeedsToSeeEverything"/> seeds.</remarks>
    public static void ShouldCoverAllCases(this SwarmSweep sweep, int seeds)
    {
        if (sweep.Seeds >= seeds)
            Assert.Empty(sweep.Sometimes.Where(seen => seen.Value == 0).Select(seen => seen.Key));
    }

    /// <summary>The seed, the broken property, the name of the file with the trace, and a smaller plan of faults that also fails.</summary>
    private static string Explained(SwarmSweep sweep, SwarmRun violation)
    {
        var trace = Path.Combine(Path.GetTempPath(), $"actors-{violation.Seed}.trace");
        sweep.Swarm.Run(violation.Seed, sweep.Options, null, new SimulationOptions { TraceFile = trace, LogLevel = "INFO" });
        var spec = sweep.Swarm == Swarm.Broadcast ? $"{BroadcastSwarm.SpecOf(violation.Seed)}: " : "";
        return $"{spec}{violation.Failure!.Message}\nfull trace: {trace}\na smaller plan that fails too:\n{sweep.Smaller(violation)}\nagain with: SEED={violation.Seed} dotnet test";
    }
}
