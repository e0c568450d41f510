using Actors.Membership;
using Actors.Museum;
using Actors.Persistence.Failover;
using Actors.TestKit;

namespace Actors.Persistence.Tests;

public sealed class FailoverSwarmTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly NodeId Fourth = SimRoster.Nodes[3], Fifth = SimRoster.Nodes[4];

    // Under the test's synchronization context, a restart between two steps would continue a job on another thread.
    [Fact]
    public Task An_evicted_member_has_no_lease_under_all_faults_and_a_seed_repeats_its_run() => Task.Run(() =>
    {
        var runs = SeedsAttribute.Swept(25).AsParallel().Select(seed => Run(seed)).ToList();

        Assert.All(runs, run => Assert.True(run.Failure is null, run.Failure?.Message));
        Assert.Equal(runs[0].TraceHash, Run(runs[0].Seed).TraceHash);
        if (runs.Count > 1)
            Assert.All(runs[0].Sometimes.Keys, what => Assert.Contains(runs, run => run.Sometimes[what] > 0));
    });

    [Theory, Gate]
    [InlineData(7100283)]
    [InlineData(7100454)]
    public Task Members_of_separate_akka_clusters_serve_after_a_restart(long seed) => Task.Run(() => Assert.Null(Run(seed).Failure));

    [Fact, Gate]
    public Task A_calm_cluster_writes_nothing_and_no_lease_lapses() => Story((simulation, roster) =>
    {
        var version = roster[Fifth].Renewer.Roster!.Version;
        simulation.Always("All Serve", roster.AllServe);

        simulation.RunFor(30 * Second);

        Assert.Equal(version, roster[Fifth].Renewer.Roster!.Version);
    });

    [Theory, Gate]
    [InlineData(true, 1.5)]
    [InlineData(false, 4)]
    public Task A_killed_or_frozen_primary_is_evicted_soon(bool isKilled, double seconds) => Story((simulation, roster) =>
    {
        var victim = simulation.Node(roster.Primary);
        if (isKilled)
            victim.Crash();
        else
            victim.Pause(60 * Second);

        simulation.RunFor(seconds * Second);

        Assert.Equal([roster[victim.Id].Self], roster.Evicted);
    });

    [Fact, Gate]
    public Task A_member_that_asks_but_gets_no_answers_is_evicted() => Story((simulation, roster) =>
    {
        Array.ForEach(SimRoster.Nodes[..3], holder => simulation.Network.CutOneWay(holder, Fifth));

        simulation.RunFor(4 * Second);

        Assert.Equal([roster[Fifth].Self], roster.Evicted);
    });

    [Fact, Gate]
    public Task The_two_members_with_the_quorum_of_the_journal_evict_the_other_three() => Story((simulation, roster) =>
    {
        simulation.Network.Partition(SimRoster.Nodes[1..3]);

        simulation.RunFor(5 * Second);

        Assert.Equal(3, roster.Evicted.Count);
        Assert.Equal(SimRoster.Nodes[1..3], SimRoster.Nodes.Where(node => roster[node].Gates.Singletons.IsOpen));
    });

    [Fact, Gate]
    public Task Only_the_member_with_most_broken_links_is_evicted_and_only_late() => Story((simulation, roster) =>
    {
        var worst = roster[Fourth].Self;
        simulation.Network.CutOneWay(Fourth, Fifth);
        simulation.Network.CutOneWay(Fourth, SimRoster.Nodes.First(node => node != roster.Primary));

        simulation.RunFor(20 * Second);
        Assert.Empty(roster.Evicted);
        simulation.RunFor(15 * Second);

        Assert.Equal([worst], roster.Evicted);
    });

    [Fact, Gate]
    public Task A_starved_member_gets_more_time_from_calm_judges_until_its_machine_is_calm() => Story((simulation, roster) =>
    {
        var node = simulation.Node(Fifth);
        node.Clock.IsStarved = true;
        simulation.RunFor(Second);
        node.Pause(20 * Second);
        simulation.RunFor(21 * Second);
        Assert.Empty(roster.Evicted);

        node.Clock.IsStarved = false;
        simulation.RunFor(25 * Second);
        node.Pause(20 * Second);
        simulation.RunFor(4 * Second);

        Assert.Single(roster.Evicted);
    });

    [Fact, Gate]
    public Task The_lease_of_a_distant_member_grows_until_it_no_longer_lapses() => Story((simulation, roster) =>
    {
        foreach (var holder in SimRoster.Nodes[..3])
            simulation.Network.SetFaults(holder, Fifth, new LinkFaults { MinDelay = 0.7 * Second, MaxDelay = 0.75 * Second });
        simulation.RunFor(15 * Second);
        simulation.Always("All Serve", roster.AllServe);

        simulation.RunFor(45 * Second);

        Assert.True(roster[Fifth].Renewer.Times.Lease > AdaptiveTimeout.ShortestLease);
    });

    private static SwarmRun Run(long seed) => FailoverSwarm.Swarm.Run(seed, new SwarmOptions(), null, new SimulationOptions());

    private static Task Story(Action<Simulation, SimRoster> story) => Task.Run(() =>
    {
        using var simulation = new Simulation(seed: 1, new SimGroupOptions().Apply());
        var roster = new SimRoster(simulation);
        simulation.RunUntil(roster.AllServe, 60 * Second);
        simulation.RunFor(25 * Second);
        story(simulation, roster);
    });
}
