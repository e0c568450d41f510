using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests;

/// <summary>Runs a swarm over many seeds. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
internal static class Sweeps
{
    /// <summary>Runs the seeds of <see cref="SeedsAttribute.Swept"/>, and fails the test at the first violation.</summary>
    public static async Task<SwarmSweep> RunAsync(Swarm swarm, int count, SwarmOptions? options = null)
    {
        var seeds = SeedsAttribute.Swept(count);
        return await RunAsync(swarm, seeds[0], seeds[^1], options ?? new SwarmOptions());
    }

    /// <summary>Runs a range of seeds, and fails the test at the first violation.</summary>
    public static async Task<SwarmSweep> RunAsync(Swarm swarm, long from, long to, SwarmOptions options)
    {
        // Other tests share the cores, so a run may take many times as long as alone.
        var sweep = new SwarmSweep(from, to) { Swarm = swarm, Options = options, StopsAtFirst = true, TimeLimit = TimeSpan.FromMinutes(5) };

        await sweep.RunAsync();

        if (sweep.Violations is [var violation, ..])
            Assert.Fail(Explained(sweep, violation));
        var searches = $"{swarm.Protocol}, seeds {from} to {to}: {sweep.Searches}";
        if (sweep.Searches.Undecided > 0)
            Console.WriteLine(searches);
        Assert.False(sweep.Searches.HasTooManyUndecided, $"{searches}, and at most 1 % may be");
        return sweep;
    }

    /// <summary>A sweep of at least <paramref name="seeds"/> seeds must have seen every event that its swarm names.</summary>
    /// <remarks>Random seeds may miss a rare event by chance. So further seeds run until it happens, up to ten times as many.</remarks>
    public static async Task ShouldCoverAllCasesAsync(this SwarmSweep sweep, int seeds)
    {
        if (sweep.Seeds < seeds)
            return;
        var unseen = sweep.Sometimes.Where(seen => seen.Value == 0).Select(seen => seen.Key).ToList();
        for (var last = sweep.To; unseen.Count > 0 && last < sweep.To + 10 * seeds; last += seeds)
        {
            var more = await RunAsync(sweep.Swarm, last + 1, last + seeds, sweep.Options);
            unseen.RemoveAll(name => more.Sometimes.GetValueOrDefault(name) > 0);
        }

        Assert.True(unseen.Count == 0, $"from seed {sweep.From} on, it never happened that {string.Join(", or that ", unseen)}");
    }

    /// <summary>The seed, the broken property, the name of the file with the trace, and a smaller plan of faults that also fails.</summary>
    private static string Explained(SwarmSweep sweep, SwarmRun violation)
    {
        var trace = Path.Combine(Path.GetTempPath(), $"actors-{violation.Seed}.trace");
        sweep.RunOne(violation.Seed, null, new SimulationOptions { TraceFile = trace, LogLevel = "INFO" });
        var spec = sweep.Swarm == Swarm.Broadcast ? $"{BroadcastSwarm.SpecOf(violation.Seed)}: " : "";
        return $"{spec}{violation.Failure!.Message}\nfull trace: {trace}\na smaller plan that fails too:\n{sweep.Smaller(violation)}\nagain with: SEED={violation.Seed} dotnet test";
    }
}
