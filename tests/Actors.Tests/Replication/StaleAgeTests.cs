using Actors.Membership;
using Actors.Replication;
using CsCheck;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>A stale answer has every write that was acknowledged more than its age ago.</summary>
public sealed class StaleAgeTests
{
    public static TheoryData<Protocol, ViewAuthority> Modes { get; } = new()
    {
        { Protocol.PrimaryBackup, ViewAuthority.Self },
        { Protocol.PrimaryBackup, ViewAuthority.Directory },
        { Protocol.Chain, ViewAuthority.Directory },
    };

    [Theory, MemberData(nameof(Modes))]
    public void Each_member_of_a_healthy_group_is_at_most_a_few_heartbeats_old(Protocol protocol, ViewAuthority authority)
    {
        using var story = Begin(protocol, authority);
        for (var round = 0; round < 20; round++)
        {
            story.Simulation.RunFor(Ms(170));
            var ages = Enumerable.Range(1, 3).Select(node => Read(story, N(node)).Reply!.Value.Age).ToList();
            Assert.True(round < 2 || ages.Max() <= 3 * story.Settings.HeartbeatInterval, $"round {round}: {string.Join(", ", ages)}");
        }
    }

    [Theory, MemberData(nameof(Modes))]
    public void A_returning_member_is_not_fresh_before_it_has_caught_up(Protocol protocol, ViewAuthority authority)
    {
        using var story = Begin(protocol, authority);
        var (leader, away) = (story.Primary, story.Backups[^1]);
        var cut = story.Simulation.Network.Isolate(away);
        story.Simulation.RunFor(Seconds(5));
        for (var i = 0; i < 40; i++)
            Write(story, leader, $"filler-{i}", new string('x', 60_000));
        Write(story, leader, "begin", "2");
        story.Simulation.RunFor(Seconds(10));
        story.Simulation.Network.Faults = new() { MinDelay = Ms(20), MaxDelay = Ms(20) };
        cut.End();

        var answers = new List<(string? Value, TimeSpan Age)>();
        for (var end = story.Simulation.Now + Seconds(10); story.Simulation.Now < end; story.Simulation.RunFor(Ms(10)))
        {
            var read = Read(story, away);
            answers.Add((story.Value(read), read.Reply!.Value.Age));
        }

        Assert.Contains(answers, answer => answer.Value == "1");
        Assert.All(answers.Where(answer => answer.Value == "1"), answer => Assert.InRange(answer.Age, Seconds(10), TimeSpan.MaxValue));
        Assert.InRange(answers[^1].Age, TimeSpan.Zero, Seconds(1));
    }

    [Fact]
    public void A_follower_of_a_deposed_primary_becomes_older_although_it_hears_that_primary()
    {
        using var story = new Story(5, settings => settings with { ElectionTimeout = Seconds(3), KickAfter = Seconds(3) }).Begin();
        var (primary, follower) = (story.Primary, story.Backup);
        story.Simulation.Network.Partition(primary, follower);
        story.Put(primary, "unanswered", "keeps the group awake");
        story.Simulation.RunFor(Seconds(2));

        Assert.Equal(primary, story.Primary);
        Assert.All([primary, follower], node => Assert.InRange(Read(story, node).Reply!.Value.Age, Seconds(2), Seconds(3)));
    }

    [Fact]
    public void Messages_that_have_waited_on_their_way_make_no_replica_fresh()
    {
        using var story = Begin(Protocol.PrimaryBackup, ViewAuthority.Self);
        var (primary, backup) = (story.Primary, story.Backup);
        story.Simulation.Network.SetFaults(primary, backup, new() { MinDelay = Ms(400), MaxDelay = Ms(400) });
        for (var i = 0; i < 5; i++)
            Write(story, primary, "begin", $"{i}");

        Assert.InRange(Read(story, backup).Reply!.Value.Age, Ms(400), Seconds(2));
    }

    [Fact]
    public void A_replica_that_starts_without_its_group_has_an_unknown_age()
    {
        using var story = Begin(Protocol.PrimaryBackup, ViewAuthority.Self);
        var backup = story.Backup;
        story.Simulation.Network.Isolate(backup);
        story.Node(backup).Crash();
        story.Node(backup).Restart();
        story.Simulation.RunFor(Ms(100));

        Assert.Equal(GroupReply.UnknownAge, Read(story, backup).Reply!.Value.Age);
    }

    [Fact]
    public void The_only_member_of_a_group_has_the_age_zero()
    {
        using var story = new Story(1);
        story.Simulation.RunFor(Seconds(10));

        Assert.Equal(TimeSpan.Zero, Read(story, N(1)).Reply!.Value.Age);
    }

    [Fact]
    public void A_replica_that_is_always_a_little_behind_still_becomes_fresher()
    {
        var freshness = new Freshness(run: 1, maxDrift: 0);
        for (var index = 1; index <= 100; index++)
        {
            freshness.Expect(index, Seconds(index));
            freshness.Reach(index - 3);
            Assert.True(freshness.At <= Seconds(index - 3));
        }

        Assert.InRange(freshness.At, Seconds(94), Seconds(97));
    }

    [Fact]
    public void A_translated_time_is_never_later_than_the_clock_of_the_neighbour_was_then() =>
        Gen.Select(Gen.Double[1 / 1.01, 1.01], Gen.Int[0, 5_000], Gen.Int[-100_000, 100_000]).Sample((rate, delayMs, laterMs) =>
        {
            var receivedAt = Seconds(500);
            var clock = new PeerClock(new ClockStamp(Run: 7, NeighbourAt(receivedAt - Ms(delayMs))), receivedAt);

            var translated = clock.Translate(receivedAt + Ms(laterMs), maxDrift: 0.01);

            Assert.True(translated.Time <= NeighbourAt(receivedAt + Ms(laterMs)) + TimeSpan.FromMicroseconds(1));

            TimeSpan NeighbourAt(TimeSpan own) => Seconds(42) + (own * rate);
        });

    private static Story Begin(Protocol protocol, ViewAuthority authority) =>
        new Story(3, settings => settings with { Protocol = protocol, Authority = authority }).Begin();

    private static Answer Read(Story story, NodeId node) => story.Ended(story.Get(node, "begin", ReadMode.Stale));

    private static void Write(Story story, NodeId node, string key, string value) =>
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(node, key, value)).Outcome);
}
