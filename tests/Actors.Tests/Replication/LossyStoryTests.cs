using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ReplicationTests;

/// <summary>Groups with durability = memory and commit = one: when they answer, which writes they lose, and how they report the loss.</summary>
public sealed class LossyStoryTests
{
    [Fact]
    public void A_write_is_answered_when_the_primary_alone_has_applied_it_and_the_answer_says_that_it_may_be_lost()
    {
        using var story = Lossy(3);
        foreach (var backup in story.Backups)
            story.Simulation.Network.CutOneWay(story.Primary, backup);

        var put = story.Ended(story.Put(story.Primary, "k", "1"));

        Assert.True(put.Reply is { Outcome: Outcome.Ok, IsLossy: true });
        Assert.True(put.Took < TimeSpan.FromMilliseconds(10), $"{put.Took}");
        Assert.All(story.Backups, backup => Assert.True(story.Status(backup).IsLossy));
    }

    [Fact]
    public void Every_replica_answers_reads_with_their_age_and_none_answers_a_barrier_read()
    {
        using var story = Lossy(3);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "1")).Outcome);
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        var cut = story.Simulation.Network.Isolate(story.Backup);
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));

        var alone = story.Get(story.Backup, "k");
        Assert.Equal("1", story.Value(alone));
        Assert.True(alone.Reply is { IsLossy: true, Age.TotalSeconds: > 1 });
        var refused = story.Ended(story.Get(story.Primary, "k", ReadMode.Barrier));
        Assert.Equal(Outcome.Failed, refused.Outcome);
        Assert.Contains("lossy", refused.Reply!.Value.Error, StringComparison.Ordinal);
        cut.End();
    }

    [Fact]
    public void A_failover_records_the_writes_that_are_known_to_be_lost()
    {
        using var story = Lossy(3);
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(100));
        var (old, backups) = (story.Primary, story.Backups);
        foreach (var backup in backups)
            story.Simulation.Network.Clog(backup, old);     // without acknowledgements few entries are on their way at a time
        const int Writes = 20;
        for (var i = 0; i < Writes; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(old, $"k{i}", "1")).Outcome);
        story.Simulation.RunFor(2 * story.Settings.HeartbeatInterval);
        story.Node(old).Crash();
        story.Simulation.RunUntil(() => story.Primary != old, TimeSpan.FromSeconds(10));

        var kept = Enumerable.Range(0, Writes).Count(i => story.Value(story.Get(story.Primary, $"k{i}")) is not null);
        var loss = Assert.Single(story.Status(story.Primary).Losses);
        Assert.InRange(kept, 0, Writes - 1);
        Assert.Equal(Writes - kept, loss.AtLeast);
        Assert.Equal(story.Epoch, loss.At.Epoch);
    }

    [Fact]
    public void A_former_primary_whose_writes_are_lost_comes_back_as_a_new_member_with_the_state_of_the_others()
    {
        using var story = Lossy(3);
        var old = story.Primary;
        var cut = story.Simulation.Network.Isolate(old);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(old, "lost", "1")).Outcome);
        story.Simulation.RunUntil(() => story.Primary != old, TimeSpan.FromSeconds(10));
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "kept", "1")).Outcome);
        cut.End();
        story.Whole();
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));

        foreach (var node in (NodeId[])[old, .. story.Backups])
            Assert.Equal((null, "1"), (story.Value(story.Get(node, "lost", ReadMode.Stale)), story.Value(story.Get(node, "kept", ReadMode.Stale))));
    }

    [Fact]
    public void A_group_goes_on_from_its_only_remaining_replica_when_the_others_have_lost_their_memory()
    {
        using var story = Lossy(3);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "1")).Outcome);
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(200));
        NodeId[] forget = [story.Primary, story.Backup];
        foreach (var node in forget)
            story.Node(node).Crash();
        foreach (var node in forget)
            story.Node(node).Restart();
        story.Whole();

        Assert.All(forget, node => Assert.Equal("1", story.Value(story.Get(node, "k"))));
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(forget[0], "k", "2")).Outcome);
    }

    [Fact]
    public void A_group_is_not_founded_anew_because_of_a_member_that_was_taken_in_after_it_had_answered_that_it_is_empty()
    {
        using var story = Lossy(3);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "1")).Outcome);
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(200));
        var (founder, second, third, network) = (new NodeId("n1"), new NodeId("n2"), new NodeId("n3"), story.Simulation.Network);

        var cut = network.Isolate(third);
        Forget(story, founder);
        Forget(story, second);
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));       // the founder hears that the second one is empty
        cut.End();
        cut = network.Isolate(founder);
        story.Simulation.RunUntil(() => story.Status(second) is { Role: ReplicaRole.Backup or ReplicaRole.Primary, AppliedIndex: > 1 } and { Primary.IsNone: false }, TimeSpan.FromSeconds(10));
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        cut.End();
        cut = network.Isolate(second);
        Forget(story, third);
        story.Simulation.RunFor(TimeSpan.FromSeconds(3));       // the founder hears that the third one is empty
        Assert.All([founder, third], node => Assert.Equal(ReplicaRole.Joining, story.Status(node).Role));
        cut.End();
        story.Whole();

        Assert.Equal("1", story.Value(story.Get(founder, "k")));
    }

    [Fact]
    public void A_replica_that_was_taken_in_by_a_lost_history_joins_the_group_that_goes_on()
    {
        using var story = Lossy(3);
        var (first, lone, third, network) = (story.Primary, story.Backups[0], story.Backups[1], story.Simulation.Network);
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(200));
        var cut = network.Isolate(lone);
        for (var i = 0; i < 20; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(first, "lost", $"{i}")).Outcome);
        Forget(story, third);
        story.Simulation.RunUntil(() => story.Status(third) is { Role: ReplicaRole.Backup, AppliedIndex: > 20 }, TimeSpan.FromSeconds(10));
        Forget(story, first);
        var other = network.Isolate(third);
        cut.End();
        story.Simulation.RunUntil(() => story.Status(lone).Role is ReplicaRole.Primary, TimeSpan.FromSeconds(10));
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(lone, "kept", "1")).Outcome);
        other.End();
        story.Whole();
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal((null, "1"), (story.Value(story.Get(third, "lost", ReadMode.Stale)), story.Value(story.Get(third, "kept", ReadMode.Stale))));
    }

    [Fact]
    public void When_all_members_have_lost_their_memory_the_group_is_founded_in_a_higher_epoch_and_reports_the_loss()
    {
        using var story = Lossy(3);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "1")).Outcome);
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        var (epoch, known) = (story.Epoch, story.Status(story.Primary).AppliedIndex);
        NodeId[] all = [story.Primary, .. story.Backups];
        foreach (var node in all)
            story.Node(node).Crash();
        foreach (var node in all)
            story.Node(node).Restart();
        story.Whole();

        Assert.Null(story.Value(story.Get(all[0], "k")));
        var loss = Assert.Single(story.Status(all[0]).Losses);
        Assert.Equal(1, loss.At.Index);
        Assert.InRange(loss.AtLeast, 0, known);      // the record is not synced, so these machines lost it
        Assert.True(loss.At.Epoch > epoch);
    }

    [Fact]
    public void A_hand_over_loses_nothing_and_reports_no_loss()
    {
        using var story = Lossy(3);
        var (old, target) = (story.Primary, story.Backup);
        for (var i = 0; i < 10; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(old, $"k{i}", "1")).Outcome);
        Assert.Equal("", story.Transfer(old, target));
        story.Simulation.RunUntil(() => story.Primary == target, TimeSpan.FromSeconds(5));
        story.Whole();

        Assert.All(Enumerable.Range(0, 10), i => Assert.Equal("1", story.Value(story.Get(target, $"k{i}"))));
        Assert.Empty(story.Status(target).Losses);
    }

    [Theory]
    [InlineData(CommitRule.All, Durability.Memory, ReadGuard.Stale, "commit must be one with durability = memory")]
    [InlineData(CommitRule.One, Durability.Fsync, ReadGuard.Barrier, "commit must be all or majority with durability = fsync")]
    [InlineData(CommitRule.One, Durability.Memory, ReadGuard.Lease, "reads must be stale with durability = memory")]
    [InlineData(CommitRule.All, Durability.Fsync, ReadGuard.Stale, "reads must be barrier or lease with durability = fsync")]
    public void Settings_that_cannot_be_kept_together_are_refused(CommitRule commit, Durability durability, ReadGuard reads, string why)
    {
        var settings = SettingsTests.Valid() with { Commit = commit, Durability = durability, Reads = reads };
        Assert.Contains(why, Assert.Throws<ArgumentException>(settings.Validated).Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task Every_loss_is_reported_on_all_seeds() => Sweeps.RunAsync(Swarm.Lossy, 100);

    private static void Forget(Story story, NodeId node)
    {
        story.Node(node).Crash();
        story.Node(node).Restart();
    }

    private static Story Lossy(int nodes) => new Story(nodes, s => s with { Commit = CommitRule.One, Durability = Durability.Memory, Reads = ReadGuard.Stale }).Begin();
}
