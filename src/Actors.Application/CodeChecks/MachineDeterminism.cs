using Actors.Typed;
using Akka.Configuration;

namespace Actors;

/// <summary>Checks the code of a typed state machine that each replica runs.</summary>
internal static class MachineDeterminism
{
    private const string Cure = "so the replicas would differ: override RunsOnce with true";

    /// <summary>The mistakes and their fixes. Usually null.</summary>
    public static string? WhyReplicasDiffer(string group, Type machine)
    {
        var walk = new CodeWalk(machine);
        var flaws = DeterminismCheck.FlawsOf(walk, walk.Overrides("Apply", "OnReturned", "LevelOf"), Cure).ToList();
        return flaws.Count == 0 ? null : $"the state machine of '{group}' lacks RunsOnce: {string.Join("; ", flaws)}";
    }

    /// <summary>A class that overrides <c>RunsOnce</c> is checked with its contracts, because only an instance has the value.</summary>
    /// <exception cref="ConfigurationException">The class has no such override, and is not deterministic.</exception>
    public static void RequireSameOnAllReplicas(string group, Type machine)
    {
        var runsEverywhere = machine.IsAssignableTo(typeof(ITypedMachine)) && !new CodeWalk(machine).Overrides("get_RunsOnce").Any();
        if (runsEverywhere && WhyReplicasDiffer(group, machine) is { } reason)
            throw new ConfigurationException(reason);
    }
}
