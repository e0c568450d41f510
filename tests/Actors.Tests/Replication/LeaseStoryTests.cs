using Actors.Replication;
using Actors.TestKit;
using Actors.Timing;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Leases in a group: reads need no round, and never return an old value.</summary>
public sealed class LeaseStoryTests
{
    private static readonly GroupSettings Times = SettingsTests.Valid() with
    {
        Reads = ReadGuard.Lease,
        ElectionTimeout = Ms(300),
        HeartbeatInterval = Ms(50),
        LeaseDuration = Ms(270),
        MaxClockDrift = 0.1,
    };

    [Fact]
    public void A_read_under_a_lease_needs_no_round_and_a_read_after_it_waits_for_an_answer_that_never_comes()
    {
        using var story = Begin();
        var primary = story.Primary;
        story.Simulation.Network.Isolate(primary);
        Assert.Equal("1", story.Value(story.Get(primary, "begin")));        // no other primary can have been elected yet
        story.Simulation.RunFor(Times.LeaseDuration);

        Assert.Equal(Outcome.Unavailable, story.Ended(story.Get(primary, "begin")).Outcome);
    }

    [Fact]
    public void A_barrier_read_does_not_use_the_lease()
    {
        using var story = Begin();
        story.Simulation.Network.Isolate(story.Primary);

        Assert.Equal(Outcome.Unavailable, story.Ended(story.Get(story.Primary, "begin", ReadMode.Barrier)).Outcome);
    }

    [Fact]
    public void A_membership_event_overrides_no_promise_not_to_vote()
    {
        using var story = Begin();
        var epoch = story.Epoch;
        for (var i = 0; i < 50; i++)
        {
            foreach (var backup in story.Backups)
                story.Simulation.GiveHint(backup, new MembershipHint(story.Primary, Suspected: true));
            story.Simulation.RunFor(Ms(20));
        }

        Assert.Equal(epoch, story.Epoch);
        Assert.Equal(Outcome.Ok, story.Ended(story.Get(story.Primary, "begin")).Outcome);
    }

    [Fact]
    public void A_hand_over_waits_for_no_promise_and_the_primary_gives_up_its_lease_first()
    {
        using var story = Begin();
        var (old, next) = (story.Primary, story.Backup);
        var began = story.Simulation.Now;
        Assert.Equal("", story.Transfer(old, next));
        story.Simulation.RunUntil(() => story.Primary == next, Seconds(1));

        Assert.InRange(story.Simulation.Now - began, TimeSpan.Zero, Ms(100));       // promises last 297 ms
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(next, "begin", "2")).Outcome);
        Assert.Equal("2", story.Value(story.Get(old, "begin")));
    }

    [Fact]
    public void A_primary_that_has_asked_another_member_to_take_over_has_no_lease_any_more_even_when_the_hand_over_fails()
    {
        using var story = Begin();
        var cut = story.Simulation.Network.CutOneWay(story.Primary, story.Backup);
        var epoch = story.Epoch;
        Assert.Equal("", story.Transfer(story.Primary, story.Backup));
        story.Simulation.RunFor(Times.ElectionTimeout + Ms(50));      // by then the primary leads again
        cut.End();
        story.Simulation.RunFor(Seconds(1));
        Assert.Equal(epoch, story.Epoch);

        story.Simulation.Network.Isolate(story.Primary);
        Assert.Equal(Outcome.Unavailable, story.Ended(story.Get(story.Primary, "begin")).Outcome);      // the request to take over may still arrive
    }

    [Theory, Gate]
    [InlineData(0.1, 1.0, 1.1, false)]      // the clocks of the voters are as much too fast as the setting allows
    [InlineData(0.1, 0.91, 1.0, false)]     // the clock of the primary is as much too slow as the setting allows
    [InlineData(0.5, 0.8, 1.2, false)]      // both together
    [InlineData(0.1, 1.0, 2.0, true)]       // the clocks of the voters are faster than the setting allows
    [InlineData(0.1, 0.5, 1.0, true)]
    public void An_old_value_is_read_only_when_clocks_drift_more_than_the_setting_allows(double bound, double holder, double voters, bool isStale)
    {
        var stale = 0;
        for (var phase = 0; phase < 50; phase += 7)
            stale += StaleReads(bound, holder, voters, Ms(phase));

        Assert.Equal(isStale, stale > 0);
    }

    [Fact]
    public void A_restarted_voter_waits_for_the_longest_time_that_it_ever_promised()
    {
        using var story = Begin();
        var voter = story.Backup;
        var granted = TimeSpan.Zero;
        story.Messages = m =>
        {
            if (m is Vote { Granted: true } vote && vote.From.Node == voter && granted == TimeSpan.Zero)
                granted = story.Simulation.Now;
        };
        var other = story.Backups[1];
        story.Simulation.Network.CutOneWay(story.Primary, other);
        story.Simulation.RunFor(Seconds(1));        // it has been asking for votes for a while
        story.Node(voter).Crash();
        story.Simulation.Network.Isolate(story.Primary);
        story.Node(voter).Restart();
        var restarted = story.Simulation.Now;
        story.Simulation.RunFor(Seconds(2));

        Assert.True(granted >= restarted + Lease.PromiseFor(Times.LeaseDuration, Times.MaxClockDrift), $"{granted} after a restart at {restarted}");
    }

    private static Story Begin(double bound = 0.1)
    {
        var story = new Story(3, s => s with
        {
            Reads = Times.Reads,
            ElectionTimeout = Times.ElectionTimeout,
            HeartbeatInterval = Times.HeartbeatInterval,
            LeaseDuration = Times.LeaseDuration * (1 + Times.MaxClockDrift) / (1 + bound),
            MaxClockDrift = bound,
            QuietHeartbeats = 1_000_000,        // an idle group renews no lease
        }).Begin();
        story.Simulation.RunFor(Ms(200));
        return story;
    }

    /// <summary>Cuts the primary off. Another one is elected as soon as promises allow it, and takes a write. Returns the number of reads at the old primary that still return the old value.</summary>
    private static int StaleReads(double bound, double holder, double voters, TimeSpan phase)
    {
        using var story = Begin(bound);
        var old = story.Primary;
        story.Node(old).Clock.Rate = holder;
        foreach (var backup in story.Backups)
            story.Node(backup).Clock.Rate = voters;
        story.Simulation.RunFor(Seconds(1) + phase);
        story.Simulation.Network.Isolate(old);
        story.Simulation.RunFor(Ms(5));         // messages that are on their way would show that the primary is alive
        foreach (var backup in story.Backups)
            story.Simulation.GiveHint(backup, new MembershipHint(old, Suspected: true));
        Answer? put = null;
        var reads = new List<(Answer Read, bool Late)>();
        for (var i = 0; i < 1_000; i++)
        {
            if (story.Primary != old)
                put ??= story.Put(story.Primary, "begin", "2");
            reads.Add((story.Get(old, "begin"), put is { HasCome: true }));
            story.Simulation.RunFor(Ms(1));
        }

        Assert.Equal(Outcome.Ok, put!.Outcome);
        return reads.Count(r => r.Late && r.Read.HasCome && r.Read.Outcome is Outcome.Ok && story.Value(r.Read) == "1");
    }
}
