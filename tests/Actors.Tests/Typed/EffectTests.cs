using Actors.Replication;
using Actors.Replication.Operations;
using Actors.TestKit;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

public sealed class EffectTests
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(20), Timeout = TimeSpan.FromSeconds(3);

    [Theory, Gate, Seeds(2)]
    public async Task Without_faults_each_effect_happens_once_and_in_order(int seed)
    {
        var (commands, effects) = await Task.Run(() => Run(seed, []));
        Assert.Equal(Enumerable.Range(1, commands), effects.Select(effect => effect.Number));
    }

    [Theory, Gate, Seeds(5)]
    public async Task Under_faults_no_effect_is_lost_and_none_is_repeated_before_its_time_out(int seed)
    {
        var (commands, effects) = await Task.Run(() => Run(seed, [FaultKind.Crash, FaultKind.Pause, FaultKind.Partition, FaultKind.ClockJump]));

        Assert.Equal(Enumerable.Range(1, commands), effects.Select(effect => effect.Number).Distinct());
        foreach (var attempts in effects.GroupBy(effect => effect.Number, effect => effect.At))
            Assert.All(attempts.Zip(attempts.Skip(1)), pair => Assert.True(pair.Second - pair.First > Timeout / 2, $"effect {attempts.Key} at {pair}"));
    }

    [Fact]
    public async Task A_command_whose_effect_is_too_large_is_refused()
    {
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<string, long>(new AppliedGroup(new Mailer())).SubmitAsync(new string('x', 8_000)));
        Assert.EndsWith("an effect of 8004 bytes is over the limit of 8000", e.Message, StringComparison.Ordinal);
    }

    /// <summary>Each node submits commands and has a runner. Returns the number of applied commands, and the effects that happened.</summary>
    private static (int Commands, List<(int Number, TimeSpan At)> Effects) Run(int seed, FaultKind[] faults)
    {
        var effects = new List<(int Number, TimeSpan At)>();
        Simulation simulation = null!;
        var isOver = false;
        using var nodes = new SimulatedNodes(seed, Protocol.PrimaryBackup, _ => new Mailer(), (context, group) => _ = LiveAsync(context, group));
        simulation = nodes.Simulation;
        if (faults.Length > 0)
            simulation.Execute(new FaultMix { Nodes = SimulatedNodes.Names, Duration = Duration, Kinds = faults }.Draw(simulation.RandomFor("plan")));
        simulation.RunFor(Duration);
        isOver = true;
        simulation.Heal();
        simulation.RunFor(Duration);
        var commands = nodes.Await(new TypedGroup<string, long>(nodes.Client(SimulatedNodes.Names[0])).SubmitAsync("mail"));
        simulation.RunFor(2 * Timeout);
        return ((int)commands, effects);

        async Task LiveAsync(SimNodeContext context, IReplicatedGroup group)
        {
            var time = new SimTime(context);
            EffectRunner runner = null!;
            runner = new EffectRunner(group, time, Timeout, async effect =>
            {
                if (!runner.IsInTime(effect))
                    return false;
                Assert.Equal($"mail {effect.Number}", JsonCodec.Default.Decode<string>(effect.Value.Span));
                effects.Add(((int)effect.Number, simulation.Now));
                await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(1, 100)), time);
                return true;
            });
            _ = runner.RunAsync();
            for (; !isOver; await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(1, 600)), time))
            {
                await ((Task)new TypedGroup<string, long>(group).SubmitAsync("mail")).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                runner.Wake();
            }
        }
    }
}
