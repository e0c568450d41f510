using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

/// <summary>Stories in which an operator accepts a loss although the members that were given up are alive.</summary>
public sealed class LossStoryTests
{
    private static readonly NodeId N1 = new("n1"), N2 = new("n2"), N3 = new("n3");

    [Theory]
    [InlineData(CommitRule.All)]
    [InlineData(CommitRule.Majority)]
    public void Two_nodes_that_hang_while_the_third_goes_on_alone_join_it_and_its_writes_stay(CommitRule rule)
    {
        using var story = new Story(3, s => s with { Commit = rule }).Begin();
        var (left, others) = (story.Primary, story.Backups);
        foreach (var node in others)
            story.Node(node).Pause(TimeSpan.FromHours(1));
        story.Repeatedly(() => story.Status(left).Role is ReplicaRole.Candidate);
        var clogs = others.Select(node => story.Simulation.Network.Clog(left, node)).ToList();
        story.Simulation.RunFor(TimeSpan.FromSeconds(3));       // it asks the other two again and again
        story.GoOnFrom(left);
        story.Repeatedly(() => story.Status(left).Role is ReplicaRole.Primary);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(left, "after", "1")).Outcome);

        // The two go on and elect a primary, and only then receive the old questions.
        foreach (var node in others)
            story.Node(node).Resume();
        story.Repeatedly(() => others.All(node => story.Status(node).Role is ReplicaRole.Primary or ReplicaRole.Backup));
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        clogs.ForEach(clog => clog.End());
        story.Whole();
        Assert.Equal("1", story.Value(story.Get(left, "after")));
        Assert.Equal("1", story.Value(story.Get(left, "begin")));
        Assert.Single(story.Status(left).Losses);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(left, "after", "2")).Outcome);
    }

    [Theory]
    [InlineData(CommitRule.All, 3)]
    [InlineData(CommitRule.Majority, 3)]
    [InlineData(CommitRule.All, 5)]
    [InlineData(CommitRule.Majority, 5)]
    public void After_a_partition_members_that_lack_the_accepted_loss_step_down_even_with_a_higher_epoch(CommitRule rule, int nodes)
    {
        using var story = new Story(nodes, s => s with { Commit = rule }).Begin();
        var alone = story.Primary;
        var cut = story.Simulation.Network.Isolate(alone);
        var others = story.Backups;
        story.Repeatedly(() => story.Primary != alone);
        story.Repeatedly(() => story.Status(alone).Role is ReplicaRole.Candidate);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(others[0], "k", "theirs")).Outcome);
        story.GoOnFrom(alone);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(alone, "k", "kept")).Outcome);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(others[0], "k", "lost")).Outcome);

        cut.End();
        story.Whole();
        foreach (var node in others.Append(alone))
        {
            Assert.Equal("kept", story.Value(story.Get(node, "k")));
            Assert.Single(story.Status(node).Losses);
        }

        Assert.All(others, node => Assert.Contains("committed entries that only this replica had", story.Status(node).Condition, StringComparison.Ordinal));
    }

    [Fact]
    public void A_survivor_with_its_own_uncommitted_removal_belongs_to_the_group_again()
    {
        using var story = new Story(3).Begin();
        var survivor = story.Primary;
        var cut = story.Simulation.Network.Isolate(survivor);
        story.BeginChange(survivor, join: false, member: survivor);
        story.Repeatedly(() => story.Status(survivor).Role is ReplicaRole.Candidate);
        Assert.DoesNotContain(survivor, story.Status(survivor).Nodes);

        story.GoOnFrom(survivor);
        story.Repeatedly(() => story.Status(survivor).Role is ReplicaRole.Primary);
        cut.End();
        story.Whole();

        Assert.Equal([N1, N2, N3], story.Status(survivor).Nodes.Order());
        Assert.Equal("", story.Change(survivor, join: false));
    }

    [Fact]
    public void When_both_sides_have_accepted_a_loss_neither_serves_until_an_operator_chooses()
    {
        using var story = new Story(4).Begin();
        var one = story.Primary;
        var other = story.Backups[0];
        var cuts = story.Backups.Prepend(one).Select(node => story.Simulation.Network.Isolate(node)).ToList();
        story.Repeatedly(() => story.Status(one).Role is ReplicaRole.Candidate && story.Status(other).Role is ReplicaRole.Candidate);
        story.GoOnFrom(one);
        story.GoOnFrom(other);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(one, "k", "one")).Outcome);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(other, "k", "other")).Outcome);

        cuts.ForEach(cut => cut.End());
        story.Repeatedly(() => story.Status(one).Role is ReplicaRole.Sealed && story.Status(other).Role is ReplicaRole.Sealed);
        story.Node(other).Crash();
        story.Node(other).Restart();
        story.Simulation.RunFor(TimeSpan.FromSeconds(10));
        Assert.All(story.Statuses(one), s => Assert.DoesNotContain(s.Role, (ReplicaRole[])[ReplicaRole.Primary, ReplicaRole.Backup]));
        Assert.Contains("until an operator chooses", story.Status(other).Condition, StringComparison.Ordinal);
        Assert.Equal(Outcome.Unavailable, story.Ended(story.Get(one, "k")).Outcome);

        story.GoOnFrom(other);
        story.Whole();
        Assert.Equal("other", story.Value(story.Get(one, "k")));
        Assert.Equal(3, story.Status(one).Losses.Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(25)]
    public void A_member_that_has_cut_its_log_after_the_place_where_the_two_logs_part_begins_empty(int kept)
    {
        using var story = new Story(3, s => s with { LogLimitBytes = 8_000, StateFlushInterval = TimeSpan.FromMilliseconds(1) }).Begin();
        var alone = story.Primary;
        var cut = story.Simulation.Network.Isolate(alone);
        var other = story.Backups[0];
        story.Repeatedly(() => story.Primary != alone);
        story.Repeatedly(() => story.Status(alone).Role is ReplicaRole.Candidate);
        story.GoOnFrom(alone);
        Write(story, other, "lost", 20, length: 1_000);
        Write(story, alone, "kept", kept);
        cut.End();
        story.Whole();
        Assert.Equal($"{kept}", story.Value(story.Get(other, "kept")));
        Assert.Null(story.Value(story.Get(other, "lost")));
    }

    [Fact]
    public void A_member_of_the_group_that_was_not_chosen_joins_the_other_even_when_its_log_is_cut()
    {
        using var story = new Story(3, s => s with { LogLimitBytes = 8_000, StateFlushInterval = TimeSpan.FromMilliseconds(1) }).Begin();
        var (chosen, other) = (story.Primary, story.Backups[0]);
        var cuts = story.Backups.Prepend(chosen).Select(node => story.Simulation.Network.Isolate(node)).ToList();
        story.Repeatedly(() => story.Status(chosen).Role is ReplicaRole.Candidate && story.Status(other).Role is ReplicaRole.Candidate);
        story.GoOnFrom(chosen);
        story.GoOnFrom(other);
        Write(story, other, "lost", 20, length: 1_000);
        Write(story, chosen, "kept", 25);       // a short log, which is not cut
        cuts.ForEach(cut => cut.End());
        story.Repeatedly(() => story.Status(chosen).Role is ReplicaRole.Sealed && story.Status(other).Role is ReplicaRole.Sealed);
        story.GoOnFrom(chosen);
        story.Whole();
        Assert.Equal("25", story.Value(story.Get(other, "kept")));
        Assert.Null(story.Value(story.Get(other, "lost")));
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, 0, 0)]
    [InlineData(Protocol.PrimaryBackup, 25, 0)]
    [InlineData(Protocol.PrimaryBackup, 25, 1_000)]
    [InlineData(Protocol.Chain, 0, 0)]
    [InlineData(Protocol.Chain, 25, 0)]
    [InlineData(Protocol.Chain, 25, 1_000)]
    public void A_member_that_served_alone_and_was_given_up_puts_its_writes_aside_and_joins(Protocol protocol, int kept, int length)
    {
        using var story = new Story(3, s => s with { Protocol = protocol, Authority = ViewAuthority.Directory, MinInView = 1, LogLimitBytes = 8_000, StateFlushInterval = TimeSpan.FromMilliseconds(1) }).Begin();
        story.Node(N2).Crash();
        story.Node(N3).Crash();
        Write(story, N1, "lost", 5);
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));       // the store then knows that all of them are committed
        story.Node(N1).Disk.Sync();     // or the crash may lose that
        var last = story.Status(N1).LastIndex;
        story.Node(N1).Crash();
        story.Node(N2).Restart();
        story.Node(N3).Restart();
        story.Simulation.RunFor(TimeSpan.FromSeconds(5));
        var lost = last - story.Status(N2).LastIndex;
        story.GoOnFrom(N2);
        Write(story, N2, "kept", kept, length);      // long values cut the log after the place where the two logs part

        story.Node(N1).Restart();
        story.Whole();
        Assert.Equal(kept == 0 ? null : $"{kept}".PadLeft(length), story.Value(story.Get(N1, "kept")));
        Assert.Null(story.Value(story.Get(N1, "lost")));
        Assert.Contains($"{lost} committed entries that only this replica had", story.Status(N1).Condition, StringComparison.Ordinal);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(N1, "after", "1")).Outcome);
    }

    private static void Write(Story story, NodeId at, string key, int count, int length = 0)
    {
        for (var i = 1; i <= count; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(at, key, $"{i}".PadLeft(length))).Outcome);
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void A_directory_that_has_lost_its_latest_views_gets_them_from_the_members(Protocol protocol)
    {
        using var story = OfDirectory(protocol);
        LoseDirectoryThatKnows(story, gone: N1);
        Assert.Equal("1", story.Value(story.Get(N2, "k")));
        story.Node(N1).Restart();       // the first member of the view that the directory still has; it knows no other view
        story.Whole();
        Assert.Equal("1", story.Value(story.Get(N1, "k")));
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(N1, "k", "2")).Outcome);
        Assert.Empty(story.Status(N2).Losses);
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, true)]
    [InlineData(Protocol.PrimaryBackup, false)]
    [InlineData(Protocol.Chain, true)]
    [InlineData(Protocol.Chain, false)]
    public void While_a_member_that_may_know_a_later_view_does_not_answer_the_directory_changes_nothing_unless_an_operator_decides(Protocol protocol, bool comesBack)
    {
        using var story = OfDirectory(protocol);
        LoseDirectoryThatKnows(story, gone: N1, N2);
        story.Node(N1).Restart();
        story.Repeatedly(() => story.Status(N3).Role is ReplicaRole.Sealed);
        story.Simulation.RunFor(TimeSpan.FromSeconds(20));
        Assert.All(story.Statuses(N3), s => Assert.Contains(s.Role, (ReplicaRole[])[ReplicaRole.Sealed, ReplicaRole.Joining]));
        Assert.Contains("waits for n2", story.Status(N3).Condition, StringComparison.Ordinal);

        if (comesBack)
        {
            story.Node(N2).Restart();
        }
        else
        {
            var own = story.Status(N3);
            Assert.Equal("", story.AcceptLoss(N3, new LogPosition(own.LastEpoch, own.LastIndex)));
            story.Repeatedly(() => story.Status(N3).Members.Count == 2);
            story.Node(N2).Restart();
        }

        story.Whole();
        Assert.Equal("1", story.Value(story.Get(N1, "k")));
        Assert.Equal(comesBack ? 0 : 1, story.Status(N3).Losses.Count);
    }

    private static Story OfDirectory(Protocol protocol)
    {
        var story = new Story(3, s => s with { Protocol = protocol, Authority = ViewAuthority.Directory }).Begin();
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));
        return story;
    }

    /// <summary>Leaves the directory with one machine. That machine does not know the view without <paramref name="gone"/>, in which a write was answered.</summary>
    private static void LoseDirectoryThatKnows(Story story, NodeId gone, NodeId lost = default)
    {
        NodeId[] directory = [new("d1"), new("d2"), new("d3")];
        var cut = story.Simulation.Network.Isolate(directory[2]);
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));
        story.Node(gone).Crash();
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(N2, "k", "1")).Outcome);
        foreach (var node in directory[..2])
            story.Node(node).Crash();
        if (!lost.IsNone)
            story.Node(lost).Crash();
        cut.End();
        story.Simulation.RunFor(TimeSpan.FromSeconds(3));
        story.GoOnWithDirectoryOf(directory[2]);
    }
}
