using Actors.Broadcast;

namespace Actors.Swarms;

/// <summary>Tests Bracha's broadcast with as many faulty members as it survives, on a faulty network. Most of them lie, and the others crash and restart.</summary>
internal static class ByzantineSwarm
{
    private static readonly string[] Sometimes =
    [
        "a liar sent two bodies under one id", "a liar stayed silent to a member", "a liar forged a message", "a liar replayed a message",
        "a liar answered with a wrong body", "a message of a liar was delivered",
    ];

    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation) => Run(seed, options, plan, simulation, extraLiars: 0);

    /// <param name="extraLiars">How many more members lie than the group survives.</param>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation, int extraLiars)
    {
        using var run = new ShortBroadcastRun(seed, simulation, Sometimes);
        var random = run.Random;
        var settings = run.DrawSettings(new BroadcastSpec(faults: FaultModel.Byzantine), 4, 4, 4, 4, 4, 5, 5, 6, 7, 7) with { MaxBufferedBytes = 1 << 20, StabilityTimeout = TimeSpan.FromSeconds(15) };
        var crashes = random.Chance(0.15) ? 1 : 0;
        var lying = new ByzantineQuorums(settings.Members.Count).Liars + extraLiars - crashes;
        var correct = settings.Members.Skip(lying).ToList();
        var liars = run.Wiring.Liars = new Conspiracy(run.Simulation, [.. settings.Members.Take(lying)]) { Silence = random.Next(3) * 0.25, Reacts = true };
        var group = new SimBroadcast(run.Simulation, settings, run.Wiring);
        var overflows = group.Checker.MayMiss = random.Chance(0.03);
        group.Checker.Delivered = (_, text) =>
        {
            if (text.Contains('~', StringComparison.Ordinal))
                run.Simulation.Reached("a message of a liar was delivered");
        };
        run.Scatter(8, () => group.Broadcast(correct[overflows ? 0 : random.Next(correct.Count)], overflows ? 40_000 : 0));
        run.Scatter(lying > 0 ? 12 : 0, liars.Lie);
        return run.Play(group, plan ?? options.Change(run.DrawPlan(correct, correct.Take(crashes))), healed: () =>
        {
            liars.Reacts = false;       // the correct members must finish without help
            group.Broadcast(correct[0]);
        });
    }
}
