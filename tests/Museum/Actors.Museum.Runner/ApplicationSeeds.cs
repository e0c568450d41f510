using System.Runtime.CompilerServices;
using Actors.SimulatedBank;
using Actors.Simulator;

namespace Actors.Museum;

/// <summary>Runs the swarm of applications. Its seeds run in a child process, which gets the mistake as an argument.</summary>
internal static class ApplicationSeeds
{
    public const string Protocol = "application";

    private const string AnyScenario = "any";

    /// <summary>This name stands for the <see cref="ListSwarm"/>.</summary>
    private const string Transactions = "Transactions";

    private static readonly StrongBox<string?> Mistake = new();

    public static async Task<Finding> SearchAsync(Job job)
    {
        var shape = job.Scenario is Transactions ? ListSwarm.Shape : ApplicationSwarm.Shape;
        var options = new SimulateOptions { Arguments = [shape, job.Scenario ?? AnyScenario, job.Mistake ?? "none"] };
        var swarm = SeedJob.Of(typeof(ApplicationSwarm).Assembly, RunAsync, options);
        for (var seed = (int)job.From; seed <= job.To; seed++)
        {
            var result = await ChildProcess.RunAsync(swarm with { Seed = seed });
            if (result.IsCutShort)
                return new Finding(null, seed, $"seed {seed} does not end");
            if (result.Failure is { } failure && !failure.Contains(ApplicationSwarm.OtherScenario, StringComparison.Ordinal))
                return new Finding(PropertyException.PropertyIn(failure) ?? "The Run Finishes", seed);
        }

        return new Finding(null, job.To);
    }

    private static Task RunAsync(SimulatedCluster cluster)
    {
        Mistake.Value = cluster.Arguments[^1];
        AppContext.SetData(Job.SwitchName, Mistake);
        if (cluster.Arguments[^2] is Transactions)
            return ListSwarm.RunAsync(cluster);

        // Seed 0 warms the process up, so it always runs.
        var scenario = cluster.Seed == 0 ? AnyScenario : cluster.Arguments[^2];
        return ApplicationSwarm.RunAsync(cluster, scenario is AnyScenario ? null : Enum.Parse<Scenario>(scenario));
    }
}
