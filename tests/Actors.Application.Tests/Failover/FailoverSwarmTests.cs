using Actors.Membership;
using Actors.Museum;
using Actors.Persistence.Failover;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Application.Tests;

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

    [Fact, Gate]
    public Task A_second_cluster_with_the_journal_evicts_the_first_although_its_members_restart_quickly() =>
        Task.Run(() => Assert.Null(Run(830387).Failure));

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
    public Task The_two_members_with_the_quorum_of_the_journal_evict_the_other_seven() => Story((simulation, roster) =>
    {
        simulation.Network.Partition(SimRoster.Nodes[1..3]);

        simulation.RunFor(5 * Second);

        Assert.Equal(7, roster.Evicted.Count);
        Assert.Equal(SimRoster.Nodes[1..3], SimRoster.Members.Where(node => roster[node].Gates.Singletons.IsOpen));
    });

    [Fact, Gate]
    public Task Only_the_member_with_most_broken_links_is_evicted_and_only_late() => Story((simulation, roster) =>
    {
        var worst = roster[Fourth].Self;
        Cut(simulation, [Fourth], [Fifth, roster.Backups[0]]);

        simulation.RunFor(11 * Second);
        Assert.Empty(roster.Evicted);
        simulation.RunFor(4 * Second);

        Assert.Equal([worst], roster.Evicted);
        Assert.Equal(EvictionReason.BrokenLink, roster.Reasons[worst]);
    });

    [Fact, Gate]
    public Task Of_two_members_with_one_broken_link_the_one_without_replicas_goes_although_it_is_older() => Story((simulation, roster) =>
    {
        roster.Restart(Fifth);
        simulation.RunUntil(roster.AllServe, 30 * Second);
        var (node, client) = (roster[Fifth], roster[SimRoster.Clients[0]]);

        Cut(simulation, [Fifth], SimRoster.Clients[..1]);
        simulation.RunFor(20 * Second);

        Assert.Equal((true, false), (node.HasLease, client.HasLease));
    });

    [Fact, Gate]
    public Task Client_nodes_without_links_to_both_backups_take_no_quorum_and_wait_until_the_links_heal() => Story((simulation, roster) =>
    {
        var (backups, clients) = (roster.Backups, SimRoster.Clients[..3]);
        Cut(simulation, backups, clients);

        simulation.RunFor(30 * Second);
        var evictions = roster.Evicted.Count;
        simulation.RunFor(30 * Second);

        Assert.Equal(evictions, roster.Evicted.Count);
        Assert.All(SimRoster.Nodes, node => Assert.True(roster[node].Gates.Singletons.IsOpen));
        Assert.All(clients, client => Assert.StartsWith("it does not reach n", roster[client].Obstacle));
        simulation.Heal();
        simulation.RunUntil(roster.AllServe, 3 * Second);
    });

    [Fact, Gate]
    public Task Nobody_is_evicted_for_a_broken_link_when_groups_need_both_of_its_ends() => Story((simulation, roster) =>
    {
        var (backup, other) = (roster.Backups[0], roster.Backups[1]);
        Array.ForEach([other, Fifth], node => simulation.Node(node).Crash());
        simulation.RunFor(5 * Second);

        Cut(simulation, [backup], [Fourth]);
        simulation.RunFor(30 * Second);

        Assert.Equal(2, roster.Evicted.Count);
        var renewer = roster[SimRoster.Clients[0]].Renewer;
        Assert.Equal([BrokenLink.Between(roster[backup].Self, roster[Fourth].Self)], renewer.Roster!.BrokenLinks);
        Assert.NotNull(renewer.GroupThatNeeds(roster[backup].Self));
    });

    [Fact, Gate]
    public Task A_member_without_a_link_to_the_primary_is_evicted_once_and_then_waits() => Story((simulation, roster) =>
    {
        var client = SimRoster.Clients[0];
        Cut(simulation, [client], [roster.Primary]);
        simulation.RunFor(5 * Second);

        roster.Restart(client);
        simulation.RunFor(40 * Second);

        Assert.Single(roster.Evicted);
        Assert.Equal($"it does not reach {roster.Primary}, the primary of the journal", roster[client].Obstacle);
    });

    [Theory, Gate]
    [InlineData(1, 1)]
    [InlineData(5, 0)]
    public Task A_blocked_pool_is_known_within_5_s_and_evicts_after_15_s_unless_most_are_blocked(int blocked, int evicted) =>
        Story((simulation, roster) =>
    {
        var runs = Array.ConvertAll(SimRoster.Members[^blocked..], node => roster[node]);
        Array.ForEach(runs, run => run.IsPoolBlocked = true);

        simulation.RunFor(4 * Second);
        Assert.All(runs, run => Assert.True(roster[Fourth].Renewer.Roster!.IsBlocked(run.Self)));
        simulation.RunFor(10 * Second);
        Assert.Empty(roster.Evicted);
        simulation.RunFor(evicted > 0 ? 3 * Second : 30 * Second);

        Assert.Equal(evicted, roster.Evicted.Count);
        Assert.All(roster.Reasons.Values, reason => Assert.Equal(EvictionReason.BlockedPool, reason));
    });

    [Fact, Gate]
    public Task A_blocked_member_stays_while_a_group_needs_it() => Story((simulation, roster) =>
    {
        simulation.Node(Fifth).Crash();
        roster[Fourth].IsPoolBlocked = true;

        simulation.RunFor(40 * Second);

        Assert.Equal([roster[Fifth].Self], roster.Evicted);
        Assert.Equal(EvictionReason.Ended, roster.Reasons[roster[Fifth].Self]);
    });

    [Fact, Gate]
    public Task Restarted_nodes_join_the_cluster_of_a_client_node_that_has_survived() => Story((simulation, roster) =>
    {
        var survivor = roster[SimRoster.Clients[^1]];

        Array.ForEach(SimRoster.Members[..^1], roster.Restart);
        simulation.RunUntil(roster.AllServe, 10 * Second);

        Assert.True(survivor.HasLease);
    });

    [Fact, Gate]
    public Task A_client_node_in_an_Akka_cluster_of_its_own_ends_and_joins_the_right_one() => Story((simulation, roster) =>
    {
        var client = SimRoster.Clients[0];
        roster.Loners.Add(client);
        roster.Restart(client);
        simulation.RunFor(Second);
        var loner = roster[client];

        simulation.RunUntil(roster.AllServe, 20 * Second);

        Assert.NotNull(loner.Renewer.YieldedTo);
    });

    [Theory, Gate]
    [InlineData("kill")]
    [InlineData("pause")]
    [InlineData("cut")]
    public Task A_node_whose_contact_fails_during_its_join_evicts_nobody_and_joins_again(string fault) => Story((simulation, roster) =>
    {
        roster.HasSlowGossip = true;
        roster.Restart(Fifth);
        simulation.RunUntil(() => roster[Fifth].Contact is not null, 10 * Second);
        var (halfJoined, contact) = (roster[Fifth], simulation.Node(SimRun.NodeOf(roster[Fifth].Contact!.Self)));
        var others = SimRoster.Members.Except([Fifth, contact.Id]).Select(node => roster[node]).ToList();
        simulation.Always("The Others Keep Their Places", () => others.TrueForAll(run => !run.Renewer.HasEnded));

        if (fault == "kill")
            roster.Restart(contact.Id);
        else if (fault == "pause")
            contact.Pause(5 * Second);
        else
            simulation.After(5 * Second, simulation.Network.Isolate(contact.Id).End);
        simulation.RunUntil(roster.AllServe, 11 * Second);

        Assert.Contains("has not told the others", halfJoined.Renewer.Overdue);
    });

    [Fact, Gate]
    public Task A_node_whose_contact_pauses_briefly_during_its_join_needs_no_restart() => Story((simulation, roster) =>
    {
        roster.HasSlowGossip = true;
        roster.Restart(Fifth);
        simulation.RunUntil(() => roster[Fifth].Contact is not null, 10 * Second);
        var joiner = roster[Fifth];

        simulation.Node(SimRun.NodeOf(joiner.Contact!.Self)).Pause(2 * Second);
        simulation.RunUntil(roster.AllServe, 5 * Second);

        Assert.True(joiner.HasLease);
    });

    [Theory, Gate]
    [InlineData(5, 4)]      // a process counts as starved for 5 s after one such second
    [InlineData(30, 11)]
    [InlineData(60, 31)]
    public Task A_starved_member_gets_more_time_the_longer_it_has_starved(int starved, int seconds) => Story((simulation, roster) =>
    {
        var node = simulation.Node(Fifth);
        node.Clock.IsStarved = true;
        simulation.RunFor(starved * Second);
        node.Pause(60 * Second);

        simulation.RunFor((seconds - 2) * Second);
        Assert.Empty(roster.Evicted);
        simulation.RunFor(2 * Second);

        Assert.Equal(EvictionReason.Silent, Assert.Single(roster.Reasons.Values));
    });

    [Fact, Gate]
    public Task The_timeout_follows_a_pause_and_is_normal_again_later() => Story((simulation, roster) =>
    {
        simulation.Node(Fifth).Pause(2 * Second);
        simulation.RunFor(3 * Second);
        Assert.Equal(4 * Second, roster[Fourth].Renewer.Roster!.RowOf(roster[Fifth].Self).Terms.Timeout);

        simulation.RunFor(21 * Second);

        Assert.Equal(SimRoster.Timeout, roster[Fifth].Renewer.Times.Timeout);
    });

    [Fact, Gate]
    public Task A_freeze_just_after_a_slow_start_takes_no_longer() => Story((simulation, roster) =>
    {
        var outage = simulation.Network.Isolate(Fifth);
        roster.Restart(Fifth);
        simulation.RunFor(4 * Second);
        outage.End();
        simulation.RunUntil(roster.AllServe, 30 * Second);

        simulation.Node(Fifth).Pause(60 * Second);
        simulation.RunFor(4 * Second);

        Assert.Contains(roster[Fifth].Self, roster.Evicted);
    });

    [Fact, Gate]
    public Task A_member_with_a_debugger_survives_a_breakpoint_but_not_a_kill() => Story((simulation, roster) =>
    {
        roster[Fifth].HasDebugger = true;
        simulation.RunFor(Second);
        simulation.Node(Fifth).Pause(60 * Second);
        simulation.RunFor(65 * Second);
        Assert.True(roster.AllServe() && roster.Evicted.Count == 0);

        simulation.Node(Fifth).Crash();
        simulation.RunFor(1.5 * Second);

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

    private static void Cut(Simulation simulation, NodeId[] these, NodeId[] those) =>
        Array.ForEach(these, one => Array.ForEach(those, other => simulation.Network.CutOneWay(one, other)));

    private static SwarmRun Run(long seed) => FailoverSwarm.Swarm.Run(seed, new SwarmOptions(), null, new SimulationOptions());

    private static Task Story(Action<Simulation, SimRoster> story) => Task.Run(() =>
    {
        using var roster = new SimRoster(seed: 1);
        var simulation = roster.Simulation;
        simulation.RunUntil(roster.AllServe, 60 * Second);
        simulation.RunFor(25 * Second);
        story(simulation, roster);
    });
}
