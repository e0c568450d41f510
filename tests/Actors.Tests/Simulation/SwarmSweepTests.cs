using Actors.Swarms;
using Actors.TestKit;
using Akka.Actor;

namespace Actors.Tests.SimulationTests;

public sealed class SwarmSweepTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task A_run_that_never_stops_making_steps_fails_with_its_seed()
    {
        var sweep = new SwarmSweep(17, 17) { Swarm = SwarmOf(Endless), TimeLimit = Limit };

        await sweep.RunAsync();

        var run = Assert.Single(sweep.Violations);
        Assert.StartsWith($"seed 17: '{SwarmSweep.RunEnds}' does not hold", run.Failure!.Message, StringComparison.Ordinal);
        Assert.Same(run.Plan, sweep.Smaller(run));

        static void Endless(Simulation simulation)
        {
            simulation.AddNode("n1", node => node.ActorOf(Props.Create(() => new Ticker()), "ticker"));
            simulation.RunFor(TimeSpan.FromDays(100_000));
        }
    }

    [Fact, Gate]
    public async Task A_run_that_is_stuck_in_one_step_fails_with_its_seed()
    {
        var released = new TaskCompletionSource();
        var sweep = new SwarmSweep(17, 17) { Swarm = SwarmOf(_ => released.Task.Wait()), TimeLimit = Limit };

        await sweep.RunAsync();

        released.SetResult();
        Assert.StartsWith($"seed 17: '{SwarmSweep.RunEnds}'", Assert.Single(sweep.Violations).Failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sweep_stops_at_its_first_failure_on_request()
    {
        var swarm = SwarmOf(simulation =>
        {
            simulation.Sometimes("something rare");
            if (simulation.Seed >= 3)
                simulation.Fail("below three", "it is not");
        });
        var sweep = new SwarmSweep(1, 1_000) { Swarm = swarm, Threads = 1, StopsAtFirst = true };

        await sweep.RunAsync();

        Assert.Equal((3, 3), (sweep.Done, Assert.Single(sweep.Violations).Seed));
        Assert.Empty(sweep.NeverSeen);
    }

    [Theory, Gate]
    [InlineData(1, 1)]
    [InlineData(25, 0)]
    public async Task A_sweep_misses_a_rare_event_only_after_enough_full_runs(int fullRunEvery, int missed)
    {
        var swarm = SwarmOf(simulation => simulation.Sometimes("something rare")) with { FullRunEvery = fullRunEvery };
        var sweep = new SwarmSweep(1, SwarmSweep.SeedsToSeeEverything) { Swarm = swarm };

        await sweep.RunAsync();

        Assert.Equal(missed, sweep.NeverSeen.Count);
    }

    [Fact]
    public async Task A_sweep_fails_when_more_than_one_search_in_a_hundred_is_undecided()
    {
        var swarm = SwarmOf(simulation =>
        {
            var history = new History<KeyValueOperation, KeyValueResult>(() => simulation.Now);
            history.Done(history.Begin(0, new KeyValueOperation.Get("a")), new(true));
            for (var i = 0; i < 50; i++)
                simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), history, i + (int)simulation.Seed - 1));
        });

        Assert.Equal(new SearchCounts(100, 1), (await Sweeps.RunAsync(swarm, 1, 2, new())).Searches);
        var failure = await Record.ExceptionAsync(() => Sweeps.RunAsync(swarm, 1, 1, new()));
        Assert.Contains("1 of 50 searches undecided", failure?.Message, StringComparison.Ordinal);
    }

    private static Swarm SwarmOf(Action<Simulation> play) => new("sample", (seed, _, _, options) =>
    {
        using var simulation = new Simulation(seed, options);
        return SwarmRun.Of(simulation, 0, (SimulationFailedException?)Record.Exception(() => play(simulation)), new FaultPlan());
    });

    private sealed class Ticker : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartPeriodicTimer("tick", "tick", TimeSpan.FromMilliseconds(1));

        protected override void OnReceive(object message)
        {
        }
    }
}
