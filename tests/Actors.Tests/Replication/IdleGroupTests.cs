using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

/// <summary>A group that has nothing to do sends no messages, and wakes at once when there is work.</summary>
public sealed class IdleGroupTests
{
    private static readonly TimeSpan LongEnough = TimeSpan.FromSeconds(2);

    [Fact]
    public void An_idle_group_sends_nothing_but_one_heartbeat_between_its_nodes()
    {
        using var story = Idle(new Story(3));
        var (beats, others) = (0, 0);
        story.Messages = m => (beats, others) = m is NodeBeat ? (beats + 1, others) : (beats, others + 1);

        story.Simulation.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal(0, others);
        // One heartbeat every 50 ms, in both directions between the primary and each backup.
        Assert.InRange(beats, 10 * 20 * 4 * 0.9, 10 * 20 * 4 * 1.1);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Backup, "k", "1")).Outcome);
        Assert.Equal("1", story.Value(story.Get(story.Backups[1], "k")));
    }

    [Fact]
    public void A_write_to_an_idle_group_takes_no_longer_than_any_other()
    {
        using var story = new Story(3).Begin();
        var busy = story.Ended(story.Put(story.Primary, "k", "1")).Took;
        WaitUntilIdle(story);

        Assert.InRange(story.Ended(story.Put(story.Primary, "k", "2")).Took, TimeSpan.Zero, busy * 2);
    }

    [Fact]
    public void When_the_primary_of_an_idle_group_dies_another_one_takes_over_as_usual()
    {
        using var story = Idle(new Story(3));
        var old = story.Primary;
        story.Node(old).Crash();

        story.Simulation.RunUntil(() => story.Primary != old, story.Settings.ElectionTimeout * 4);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "1")).Outcome);
    }

    [Fact]
    public void When_the_primary_of_an_idle_group_restarts_at_once_its_backups_still_notice()
    {
        using var story = Idle(new Story(3));
        var (old, epoch) = (story.Primary, story.Epoch);
        story.Node(old).Crash();
        story.Node(old).Restart();

        story.Simulation.RunUntil(() => story.Epoch > epoch, story.Settings.ElectionTimeout * 6);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Backup, "k", "1")).Outcome);
    }

    [Fact]
    public void A_primary_that_is_cut_off_while_idle_answers_no_read_and_learns_that_it_is_alone()
    {
        using var story = Idle(new Story(3));
        var old = story.Primary;
        var cut = story.Simulation.Network.Isolate(old);
        story.Simulation.RunUntil(() => story.Primary != old, story.Settings.ElectionTimeout * 4);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "begin", "2")).Outcome);

        Assert.Equal(Outcome.Unavailable, story.Ended(story.Get(old, "begin")).Outcome);
        cut.End();
        story.Whole();
    }

    [Fact]
    public void A_backup_that_is_cut_off_while_idle_is_kicked_when_its_silence_is_noticed()
    {
        using var story = Idle(new Story(3));
        var silent = story.Backup;
        var cut = story.Simulation.Network.Isolate(silent);

        story.Simulation.RunFor(story.Settings.ElectionTimeout + story.Settings.KickAfter + TimeSpan.FromMilliseconds(500));
        Assert.DoesNotContain(silent, story.Status(story.Primary).Members);
        cut.End();
        story.Whole();
    }

    [Fact]
    public void A_stale_read_of_an_idle_group_is_as_old_as_its_last_heartbeat_and_wakes_the_group_for_the_next_read()
    {
        using var story = Idle(new Story(3));
        story.Simulation.RunFor(TimeSpan.FromSeconds(10));

        var first = story.Ended(story.Get(story.Backup, "begin", ReadMode.Stale)).Reply!.Value;
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(200));
        var second = story.Ended(story.Get(story.Backup, "begin", ReadMode.Stale)).Reply!.Value;

        Assert.InRange(first.Age, TimeSpan.FromSeconds(9), TimeSpan.FromSeconds(13));
        Assert.InRange(second.Age, TimeSpan.Zero, TimeSpan.FromMilliseconds(150));
    }

    [Fact]
    public void A_read_leaves_the_group_idle_and_asks_only_a_quorum()
    {
        using var story = Idle(new Story(3));
        var primary = story.Primary;
        ReadFor(story, primary, rounds: 1);
        var appends = 0;
        story.Messages = m => appends += m is Append ? 1 : 0;

        ReadFor(story, primary, rounds: 20);

        Assert.Equal(20, appends);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_read_of_an_idle_group_waits_about_one_heartbeat_for_a_silent_backup(int backup)
    {
        using var story = Idle(new Story(3));
        var primary = story.Primary;
        ReadFor(story, primary, rounds: 2);
        story.Simulation.Network.Isolate(story.Backups[backup]);

        var read = story.Ended(story.Get(primary, "begin"));

        Assert.Equal(Outcome.Ok, read.Outcome);
        Assert.InRange(read.Took, TimeSpan.Zero, 2 * story.Settings.HeartbeatInterval);
    }

    [Fact]
    public void Reads_do_not_delay_the_election_after_the_primary_of_an_idle_group_has_fallen_silent()
    {
        using var story = Idle(new Story(3));
        var (old, backups, timeout) = (story.Primary, story.Backups, story.Settings.ElectionTimeout);
        ReadFor(story, old, rounds: 5);
        var asksForVotes = false;
        story.Messages = m => asksForVotes |= m is RequestVote;
        story.Simulation.Network.Isolate(old);
        story.Simulation.RunFor(0.7 * timeout);

        foreach (var backup in backups)
            story.Get(backup, "begin", ReadMode.Stale);
        story.Simulation.RunFor(0.9 * timeout);

        Assert.True(asksForVotes);
    }

    private static void ReadFor(Story story, NodeId node, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            Assert.Equal(Outcome.Ok, story.Ended(story.Get(node, "begin")).Outcome);
            story.Simulation.RunFor(TimeSpan.FromMilliseconds(200));
        }
    }

    private static Story Idle(Story story)
    {
        WaitUntilIdle(story.Begin());
        return story;
    }

    private static void WaitUntilIdle(Story story)
    {
        story.Simulation.RunFor(LongEnough);
        var heartbeats = 0;
        story.Messages = m => heartbeats += m is Append ? 1 : 0;
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(200));
        Assert.Equal(0, heartbeats);
        story.Messages = null;
    }
}
