using Actors.Broadcast;
using Actors.Membership;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.BroadcastTests;

/// <summary>The shipped participants under seeded faults, all legal specifications in turn. SEEDS=5000 runs more seeds, and SEED=17 repeats one of them.</summary>
public sealed class BroadcastSwarmTests
{
    private const int SweptSeeds = 312;

    [Theory]
    [InlineData("broadcast", SweptSeeds)]
    [InlineData("byzantine", 100)]
    [InlineData("plumtree", 60)]
    public async Task Every_property_holds_on_all_seeds_and_the_sweep_covers_all_cases(string protocol, int count)
    {
        var sweep = await Sweeps.RunAsync(Swarm.Find(protocol)!, count);

        await sweep.ShouldCoverAllCasesAsync(count);
    }

    [Fact]
    public void Seeds_go_through_all_legal_specifications()
    {
        var legal = BroadcastSpec.Legal().ToHashSet();

        Assert.Equal(legal, [.. Enumerable.Range(1, legal.Count).Select(seed => BroadcastSwarm.SpecOf(seed))]);
        Assert.InRange(legal.Count, 40, SweptSeeds);
    }

    [Fact, Gate]
    public void The_final_check_waits_until_a_running_change_of_members_has_ended()
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            var wiring = new SimBroadcastOptions();
            using var simulation = new Simulation(seed, wiring.Apply());
            simulation.Network.Faults = new LinkFaults { MinDelay = TimeSpan.FromMilliseconds(60), MaxDelay = TimeSpan.FromMilliseconds(60) };
            var settings = new BroadcastSettings
            {
                Id = new GroupId("slow"),
                Members = [new NodeId("n1"), new NodeId("n2"), new NodeId("n3")],
                MayJoin = [new NodeId("n4")],
                Spec = new BroadcastSpec(Reliability.Reliable, Ordering.Fifo),
            };
            var group = new SimBroadcast(simulation, settings, wiring);
            var views = new BroadcastViews(simulation, group, _ => true);
            simulation.RunFor(TimeSpan.FromSeconds(10));
            views.Begin(simulation.Now + TimeSpan.FromSeconds(10));
            simulation.RunFor(TimeSpan.FromSeconds(10));

            views.Converge(simulation.Now + TimeSpan.FromMinutes(1));

            var last = group.MembersAt(settings.Members[0]).Number;
            simulation.RunFor(TimeSpan.FromSeconds(10));
            Assert.Equal(last, group.MembersAt(settings.Members[0]).Number);
        }
    }

    [Fact, Gate]
    public void The_final_check_notices_a_removal_that_ends_while_it_asks_the_nodes()
    {
        for (var delay = TimeSpan.Zero; delay < TimeSpan.FromMilliseconds(10); delay += TimeSpan.FromMilliseconds(0.5))
        {
            var wiring = new SimBroadcastOptions();
            using var simulation = new Simulation(1, wiring.Apply());
            simulation.Network.Faults = new LinkFaults { MinDelay = TimeSpan.FromMilliseconds(2), MaxDelay = TimeSpan.FromMilliseconds(2) };
            NodeId[] nodes = [.. Enumerable.Range(1, 5).Select(i => new NodeId($"n{i}"))];
            var spec = new BroadcastSpec(Reliability.Reliable, Ordering.Fifo);
            var settings = new BroadcastSettings { Id = new GroupId("late"), Members = nodes, MayJoin = [], Spec = spec };
            var group = new SimBroadcast(simulation, settings, wiring);
            var views = new BroadcastViews(simulation, group, _ => true);
            simulation.RunFor(TimeSpan.FromSeconds(5));
            views.Change(at: nodes[0], nodes[4], joins: false);
            simulation.RunFor(delay);

            views.Converge(simulation.Now + TimeSpan.FromMinutes(1));

            Assert.Equal(nodes[..4], group.Checker.Members);
        }
    }
}
