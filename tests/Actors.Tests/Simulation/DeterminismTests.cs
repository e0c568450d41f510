namespace Actors.Tests.SimulationTests;

public class DeterminismTests
{
    private static readonly int[] TwentySeeds = [.. Enumerable.Range(1, 20)];

    [Theory, Gate, Seeds(20)]
    public void The_same_seed_gives_the_same_run(int seed) => Assert.Equal(Scenario.Run(seed), Scenario.Run(seed));

    [Fact, Gate]
    public void Different_seeds_give_different_runs() =>
        Assert.Equal(TwentySeeds.Length, TwentySeeds.Select(seed => Scenario.Run(seed).Split(' ')[2]).Distinct().Count());

    [Fact, Gate]
    public void The_same_seed_gives_the_same_run_in_another_process()
    {
        using var other = TestHost.Start([TestHost.RunScenario, .. TwentySeeds.Select(seed => $"{seed}")]);
        var theirs = other.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        other.WaitForExit();

        Assert.Equal(TwentySeeds.Select(seed => Scenario.Run(seed)), theirs);
    }
}
