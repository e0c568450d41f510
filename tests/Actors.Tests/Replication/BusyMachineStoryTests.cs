using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.TestKit;
using Akka.Actor;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

public sealed class BusyMachineStoryTests
{
    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void Under_a_quota_a_primary_that_stalls_for_a_second_stays(bool isIdle)
    {
        using var story = new Story(3).Begin();
        story.Simulation.RunFor(Ms(30_000));
        var epoch = story.Epoch;
        Throttle(story, isIdle);

        story.Node(story.Primary).Pause(Ms(1_000));
        story.Simulation.RunFor(Ms(3_000));

        Assert.Equal(epoch, story.Epoch);
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void A_sudden_pause_of_the_primary_starts_an_election_only_on_a_quiet_machine(bool isBusy)
    {
        using var story = new Story(3).Begin();
        story.Simulation.RunFor(Ms(30_000));
        story.Ended(story.Put(story.Primary, "a", "1"));
        var epoch = story.Epoch;
        foreach (var node in story.Simulation.Nodes)
            node.Clock.IsStarved = isBusy;

        story.Node(story.Primary).Pause(Ms(1_000));
        story.Simulation.RunFor(Ms(3_000));

        Assert.Equal(isBusy, story.Epoch == epoch);
    }

    [Theory, Gate]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    public void A_busy_chain_keeps_a_paused_member_unless_its_connection_has_closed(bool isBusy, bool closes, bool stays)
    {
        using var story = new Story(3, s => s with { Protocol = Protocol.Chain }).Begin();
        var (epoch, paused) = (story.Epoch, story.Backup);
        foreach (var node in story.Simulation.Nodes)
            node.Clock.IsStarved = isBusy;
        story.Simulation.Network.HasClosed = node => closes && node == paused;

        story.Node(paused).Pause(Ms(2_500));
        story.Ended(story.Put(story.Primary, "a", "1"));

        Assert.Equal(stays, story.Epoch == epoch);
    }

    [Theory]
    [InlineData(true, 0, 400)]
    [InlineData(false, 1_000, 3_000)]
    public void Under_a_quota_only_a_closed_connection_shortens_the_wait_for_a_dead_primary(bool closes, int least, int most)
    {
        using var story = new Story(3).Begin();
        Throttle(story);
        var (primary, backup) = (story.Primary, story.Backup);

        story.Node(primary).Crash();
        story.Simulation.Network.HasClosed = node => closes && node == primary;
        var put = story.Ended(story.Put(backup, "a", "1"));

        Assert.Equal(Outcome.Ok, put.Outcome);
        Assert.InRange(put.Took, Ms(least), Ms(most));
    }

    [Fact]
    public void Closed_connections_to_nodes_that_are_still_heard_start_no_election()
    {
        using var story = new Story(3).Begin();
        var epoch = story.Epoch;
        story.Simulation.Network.HasClosed = _ => true;

        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Backup, "a", "1")).Outcome);
            story.Simulation.RunFor(Ms(20 * i));
        }

        Assert.Equal(epoch, story.Epoch);
    }

    [Fact]
    public void A_closed_connection_does_not_end_a_lease()
    {
        using var story = new Story(3, settings => settings with
        {
            Reads = ReadGuard.Lease,
            LeaseDuration = Ms(900),
            ElectionTimeout = Ms(1_000),
        }).Begin();
        var (primary, epoch, cutAt) = (story.Primary, story.Epoch, story.Simulation.Now);

        story.Simulation.Network.Isolate(primary);
        story.Simulation.Network.HasClosed = node => node == primary;
        story.Simulation.RunUntil(() => story.Epoch > epoch, Ms(5_000));

        Assert.InRange(story.Simulation.Now - cutAt, Ms(900), Ms(1_100));
    }

    [Fact]
    public void Candidates_whose_pre_votes_cross_need_one_election()
    {
        using var story = new Story(3).Begin();
        var (primary, epoch) = (story.Primary, story.Epoch);
        var (asking, standing) = (new HashSet<NodeId>(), new HashSet<NodeId>());
        story.Messages = message => _ = message is RequestVote m && (m.Pre ? asking : standing).Add(m.From.Node);
        story.Simulation.Network.Faults = new LinkFaults { MinDelay = Ms(100), MaxDelay = Ms(100) };

        story.Node(primary).Crash();
        story.Simulation.Network.HasClosed = node => node == primary;
        story.Simulation.RunFor(Ms(3_000));

        Assert.Equal(2, asking.Count);
        Assert.Equal(story.Primary, Assert.Single(standing));
        Assert.Equal(epoch.Next(), story.Epoch);
    }

    [Fact]
    public void A_client_does_not_wait_for_its_time_out_at_a_node_that_has_closed_its_connection()
    {
        using var story = new Story(3, settings => settings with { Commit = CommitRule.Majority }).Begin();
        NodeId[] nodes = [.. story.Backups, story.Primary];
        story.Node(nodes[0]).Crash();
        story.Simulation.Network.HasClosed = node => node == nodes[0];
        var answer = new Answer(() => story.Simulation.Now);
        var query = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = "begin"u8.ToArray() });

        story.Simulation.AddNode("outside", node => node
            .ActorOf(GroupClient.Props(story.Settings.Id, nodes, default, node.Peers, node.Clock, new ClientSettings()), "client")
            .Tell(new Query(query, ReadMode.Linearizable, null, answer.Complete), ActorRefs.NoSender));

        Assert.Equal("1", story.Value(answer));
        Assert.InRange(answer.Took, Ms(50), Ms(150));      // its first time-out is 250 ms
    }

    /// <summary>For two seconds, each node runs for 15 of every 100 ms.</summary>
    private static void Throttle(Story story, bool isIdle = false)
    {
        for (var period = 0; period < 20; period++)
        {
            if (!isIdle)
                story.Put(story.Primary, "load", "1");
            foreach (var node in story.Simulation.Nodes)
                node.Pause(Ms(85));
            story.Simulation.RunFor(Ms(100));
        }
    }
}
