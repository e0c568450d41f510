namespace Actors.Swarms;

/// <summary>The result of one seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Steps">The number of handled messages.</param>
/// <param name="VirtualTime">Simulated time.</param>
/// <param name="Operations">The number of operations with a known outcome. They were checked for linearizability.</param>
/// <param name="Faults">The number of fault events of each kind.</param>
/// <param name="Sometimes">How often each event happened that a good sweep must see.</param>
/// <param name="TraceHash">The same for equal runs.</param>
/// <param name="Failure">The violation. Null when there was none.</param>
/// <param name="Plan">The faults of the run.</param>
internal sealed record SwarmRun(
    long Seed, long Steps, TimeSpan VirtualTime, int Operations, IReadOnlyDictionary<FaultKind, long> Faults,
    IReadOnlyDictionary<string, long> Sometimes, ulong TraceHash, SimulationFailedException? Failure, FaultPlan Plan)
{
    /// <summary>The searches for linearizability. An undecided one is no <see cref="Failure"/>.</summary>
    public SearchCounts Searches { get; init; }

    /// <summary>True when the group lost disks that it needs. Clients may not have done much before that.</summary>
    internal bool EndedEarly { get; init; }

    /// <summary>The result of a simulation that has ended.</summary>
    internal static SwarmRun Of(Simulation run, int operations, SimulationFailedException? failure, FaultPlan plan)
        => new(run.Seed, run.Steps, run.Now, operations, run.FaultCounts, run.SometimesCounts, run.TraceHash, failure, plan)
        {
            Searches = run.Searches,
        };

    /// <summary>A group's checks also expect events of operators and of other faults. Those belong to the full swarm.</summary>
    internal SwarmRun WithoutUnreached() => this with { Sometimes = Sometimes.Where(seen => seen.Value > 0).ToDictionary() };
}
