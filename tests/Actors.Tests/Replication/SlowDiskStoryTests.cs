using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

public sealed class SlowDiskStoryTests
{
    private static readonly TimeSpan Slow = Ms(200);

    [Fact]
    public async Task Groups_with_slow_disks_stay_calm_and_answer_on_all_seeds() => await Sweeps.RunAsync(Swarm.SlowDisks, 15);

    [Theory, Gate]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void With_a_trailing_member_a_group_of_three_survives_the_loss_of_each_other_node(bool isPrimary, bool isWiped)
    {
        using var story = new Story(3).Begin();
        var slow = SlowDown(story, story.Backups[0]);
        Assert.Equal([slow], story.Status(story.Primary).Trailing);
        var lost = story.Node(isPrimary ? story.Primary : story.Backups[1]);
        Assert.True(story.Ended(story.Put(story.Primary, "k", "answered")).Took < Slow / 10);

        lost.Crash();
        if (isWiped)
            lost.Disk.Wipe();
        story.Node(slow).Crash();       // it loses the write that it was syncing
        story.Node(slow).Restart();
        story.Simulation.RunFor(Seconds(5));

        Assert.Equal("answered", story.Value(story.Get(slow, "k")));
        Assert.True(Write(story, Seconds(1)) >= Slow);
        lost.Restart();
        story.Whole();
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void Writes_wait_for_a_member_again_after_its_disk_has_become_well_in_a_quiet_time(Protocol protocol)
    {
        using var story = new Story(3, s => s with { Protocol = protocol }).Begin();
        var slow = SlowDown(story, story.Primary);
        Assert.NotEqual(slow, story.Primary);
        Assert.True(Write(story, Seconds(1)) < Slow / 10);
        Assert.True(story.Status(slow).HasAny(ReplicaCondition.DiskSlow));

        story.Node(slow).Disk.Heal();
        story.Simulation.RunFor(Seconds(20));

        story.Node(slow).Disk.SyncsTake = Slow;
        Assert.True(Write(story, Ms(1)) >= Slow);
    }

    [Theory, Gate]
    [InlineData("setting", Protocol.PrimaryBackup)]
    [InlineData("setting", Protocol.Chain)]
    [InlineData("two members", Protocol.PrimaryBackup)]
    [InlineData("two members", Protocol.Chain)]
    [InlineData("min-in-view", Protocol.PrimaryBackup)]
    [InlineData("min-in-view", Protocol.Chain)]
    [InlineData("region", Protocol.PrimaryBackup)]
    [InlineData("region", Protocol.Chain)]
    [InlineData("level", Protocol.PrimaryBackup)]
    public void Writes_keep_waiting_for_a_slow_disk_when_a_rule_needs_it(string rule, Protocol protocol)
    {
        var slow = new NodeId("n2");
        using var story = new Story(
            rule == "two members" ? 2 : 3,
            s => s with
            {
                Protocol = protocol,
                WaitForSlowDisks = rule == "setting",
                MinInView = rule == "min-in-view" ? 3 : 1,
                RegionOf = rule == "region" ? node => node == slow ? "west" : "east" : null,
            },
            levelKnown: _ => rule == "level" ? GroupLevel.TrailingMembers - 1 : GroupLevel.Newest).Begin();

        SlowDown(story, slow);

        Assert.True(Write(story, Seconds(1)) >= Slow);
    }

    [Fact]
    public void A_member_that_becomes_far_is_not_slow()
    {
        using var story = new Story(3).Begin();
        Write(story, Seconds(1));

        story.Simulation.Network.SetFaults(story.Primary, story.Backup, new LinkFaults { MinDelay = Slow, MaxDelay = Slow });

        Assert.True(Write(story, Seconds(15)) >= Slow);
    }

    [Fact]
    public void A_trailing_member_is_refused_as_the_target_of_a_hand_over()
    {
        using var story = new Story(3).Begin();
        var slow = SlowDown(story, story.Backup);

        Assert.Contains($"the disk of {slow} is slow", story.Transfer(story.Primary, slow), StringComparison.Ordinal);
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void A_member_that_is_left_out_for_a_very_slow_disk_does_not_come_and_go(Protocol protocol)
    {
        using var story = new Story(3, s => s with { Protocol = protocol }).Begin();
        Write(story, Seconds(1));
        story.Node(story.Backup).Disk.SyncsTake = Ms(1_200);
        Write(story, Seconds(20));
        var epoch = story.Epoch;

        Assert.All(Enumerable.Range(0, 100), _ => Assert.True(Write(story, Ms(1)) < Slow));
        Assert.Equal(epoch, story.Epoch);
    }

    [Fact]
    public void Elections_back_off_until_the_vote_of_a_slow_disk_comes_in_time()
    {
        using var story = new Story(3, s => s with { Commit = CommitRule.Majority }).Begin();
        story.Simulation.Network.Isolate(story.Backup);
        Write(story, Seconds(1));
        story.Node(story.Backup).Disk.SyncsTake = Ms(900);

        story.Node(story.Primary).Crash();
        story.Simulation.Network.Heal();
        story.Simulation.RunFor(Seconds(15));

        Assert.True(Write(story, Seconds(5)) >= Ms(900));
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void A_group_settles_when_all_syncs_take_longer_than_kick_after(Protocol protocol)
    {
        using var story = new Story(3, s => s with { Protocol = protocol }).Begin();
        foreach (var node in story.Simulation.Nodes)
            node.Disk.SyncsTake = Ms(1_200);
        story.Ended(story.Put(story.Primary, "k", "v"));
        story.Simulation.RunFor(Seconds(60));
        var epoch = story.Epoch;

        Write(story, Seconds(20));

        Assert.Equal((epoch, 3), (story.Epoch, story.Status(story.Primary).Members.Count));
    }

    [Fact]
    public void With_commit_by_a_majority_a_member_reports_that_its_disk_hangs()
    {
        using var story = new Story(3, s => s with { Commit = CommitRule.Majority }).Begin();
        story.Node(story.Backup).Disk.Stall(Seconds(60));

        Write(story, Seconds(2));

        Assert.Equal(story.Backup, Assert.Single(story.Statuses(story.Primary), s => s.HasAny(ReplicaCondition.DiskStalls)).Node);
    }

    private static NodeId SlowDown(Story story, NodeId node)
    {
        Write(story, Seconds(1));
        story.Node(node).Disk.SyncsTake = Slow;
        Write(story, Seconds(8));
        return node;
    }

    /// <summary>Writes for a while, and returns the time of the last write.</summary>
    private static TimeSpan Write(Story story, TimeSpan duration)
    {
        var took = TimeSpan.Zero;
        for (var until = story.Simulation.Now + duration; story.Simulation.Now < until; story.Simulation.RunFor(Ms(100)))
        {
            var answer = story.Ended(story.Put(story.Primary, "load", "v"));
            Assert.Equal(Outcome.Ok, answer.Outcome);
            took = answer.Took;
        }

        return took;
    }
}
