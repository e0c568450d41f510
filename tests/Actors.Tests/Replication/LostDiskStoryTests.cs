using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Stories of a view that cannot shrink and loses a disk.</summary>
public sealed class LostDiskStoryTests
{
    private readonly HashSet<Incarnation> _replaced = [];
    private Epoch _acceptedLoss;

    [Fact]
    public async Task No_answered_write_is_lost_with_one_disk_of_two_on_all_seeds() => await Sweeps.RunAsync(Swarm.Disks, 30);

    [Theory, Gate]
    [InlineData(3, CommitRule.All, false)]
    [InlineData(3, CommitRule.All, true)]
    [InlineData(2, CommitRule.All, false)]
    [InlineData(2, CommitRule.All, true)]
    [InlineData(2, CommitRule.Majority, true)]
    public void A_view_of_two_continues_with_a_new_disk_and_records_no_loss(int nodes, CommitRule commit, bool ofPrimary)
    {
        using var story = ViewOfTwo(nodes, commit);
        var (lost, kept) = ofPrimary ? (story.Primary, story.Backup) : (story.Backup, story.Primary);

        Wipe(story, lost).Restart();

        ShouldContinue(story, kept);
        story.Simulation.Network.Heal();
        story.Whole();
        Assert.All(story.Statuses(kept), status => Assert.Empty(status.Losses));
    }

    [Fact]
    public void Nothing_is_written_until_a_second_disk_is_there_which_may_be_that_of_the_third_node()
    {
        using var story = ViewOfTwo(3);
        var kept = story.Primary;
        Wipe(story, story.Backup);
        ShouldStand(story, kept);

        story.Simulation.Network.Heal();

        ShouldContinue(story, kept);
    }

    [Fact]
    public void The_third_node_and_the_new_disk_wait_for_the_member_that_has_all_writes()
    {
        using var story = ViewOfTwo(3);
        var (kept, third) = (story.Primary, story.Backups[1]);
        story.Node(kept).Crash();
        Wipe(story, story.Backup).Restart();
        story.Simulation.Network.Heal();
        ShouldStand(story, third);

        story.Node(kept).Restart();

        ShouldContinue(story, third);
    }

    [Theory]
    [InlineData("the root has not recorded the disk")]
    [InlineData("the root knows of an accepted loss")]
    [InlineData("both members are replaced")]
    public void A_member_does_not_continue_when(string condition)
    {
        using var story = ViewOfTwo(3);
        Wipe(story, story.Backup).Restart();
        story.Simulation.Network.Heal();
        switch (condition)
        {
            case "the root has not recorded the disk": _replaced.Clear(); break;
            case "the root knows of an accepted loss": _acceptedLoss = new Epoch(2_000); break;
            default: Replace(story, story.Primary); break;
        }

        ShouldStand(story, story.Primary);
    }

    [Fact]
    public void Both_disks_may_be_lost_one_after_the_other()
    {
        using var story = ViewOfTwo(2);
        foreach (var node in story.Settings.InitialMembers)
        {
            Wipe(story, node).Restart();
            ShouldContinue(story, node);
        }
    }

    [Fact]
    public void A_new_disk_takes_the_place_of_a_member_that_min_in_view_keeps_in_a_view_of_three()
    {
        using var story = Begin(3, s => s with { MinInView = 3 });
        story.Ended(story.Put(story.Primary, "k", "answered"));
        var lost = Wipe(story, story.Backup);
        Assert.Equal(Outcome.Unknown, story.Ended(story.Put(story.Primary, "waits", "1")).Outcome);
        Assert.EndsWith($"because {lost.Id} has lost its disk", story.Status(story.Primary).Condition, StringComparison.Ordinal);

        lost.Restart();

        ShouldContinue(story, lost.Id);
    }

    private static void ShouldContinue(Story story, NodeId at)
    {
        story.Simulation.RunFor(Seconds(3));
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(at, "later", "1")).Outcome);
        Assert.Equal("answered", story.Value(story.Get(at, "k")));
    }

    private static void ShouldStand(Story story, NodeId at)
    {
        var epoch = story.Epoch;
        story.Simulation.RunFor(Seconds(10));
        Assert.NotEqual(Outcome.Ok, story.Ended(story.Put(at, "later", "1")).Outcome);
        Assert.Equal(epoch, story.Epoch);
        Assert.DoesNotContain(story.Statuses(at), status => status.Role is ReplicaRole.Primary);
    }

    private Story Begin(int nodes, Func<GroupSettings, GroupSettings> change)
    {
        var wiring = new SimGroupOptions { IsReplaced = (_, id, known) => _replaced.Contains(id.Incarnation) && _acceptedLoss <= known };
        return new Story(nodes, change, wiring: wiring).Begin();
    }

    private Story ViewOfTwo(int nodes, CommitRule commit = CommitRule.All)
    {
        var story = Begin(nodes, s => s with { Commit = commit });
        if (nodes > 2)
            story.Simulation.Network.Isolate(story.Backups[1]);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "answered")).Outcome);
        story.Simulation.RunFor(Seconds(1));
        Assert.Equal(2, story.Status(story.Primary).Members.Count);
        return story;
    }

    private void Replace(Story story, NodeId node) =>
        _replaced.Add(new LogOnDisk(story.Node(node), new GroupKeys(story.Settings.Id)).Member.Incarnation);

    private SimNode Wipe(Story story, NodeId id)
    {
        Replace(story, id);
        var node = story.Node(id);
        node.Crash();
        node.Disk.Wipe();
        return node;
    }
}
