using System.Diagnostics.Metrics;
using Actors.Broadcast;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>What a member tells its operator: why it cannot deliver, and how many messages it has missed.</summary>
public sealed class BroadcastTroubleTests
{
    private static readonly BroadcastSpec Total = new(Reliability.UniformReliable, Ordering.Total);

    [Fact]
    public void A_total_order_names_the_last_member_to_restart_and_continues_after_that_restart()
    {
        using var story = new BroadcastStory(Total);
        Restart(story, 3);
        Assert.All(story.Up, node => Assert.Null(story.Group.TroubleAt(node)));

        Restart(story, 2);
        Assert.All(story.Up, node =>
            Assert.Contains("because n2, n3 have restarted: restart n1 too", story.Group.TroubleAt(node), StringComparison.Ordinal));

        Restart(story, 1);
        Assert.All(story.Up, node => Assert.Null(story.Group.TroubleAt(node)));
        ShouldDeliver(story);
    }

    [Fact]
    public void A_total_order_by_a_log_delivers_after_each_restart_of_a_roll_out()
    {
        using var story = new BroadcastStory(
            new BroadcastSpec(Reliability.UniformReliable, Ordering.Total, FaultModel.CrashRecovery, orderedBy: Orderer.Log));

        for (var node = 3; node >= 1; node--)
        {
            Restart(story, node);
            ShouldDeliver(story);
        }
    }

    [Fact]
    public void A_member_without_a_majority_names_those_that_are_down()
    {
        using var story = new BroadcastStory(Total);

        story.Simulation.Node(N(2)).Crash();
        story.Simulation.Node(N(3)).Crash();
        story.Run(10);

        Assert.EndsWith("without a majority: start or reconnect n2, n3", story.Group.TroubleAt(N(1)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_may_join_says_how_until_it_is_a_member()
    {
        using var story = new BroadcastStory(new BroadcastSpec(), change: group => group with { MayJoin = [N(4)] });
        story.Run(3);
        Assert.Contains("run 'actors join n4 --broadcast ", story.Group.TroubleAt(N(4)), StringComparison.Ordinal);

        story.Group.ChangeMembers(N(1), N(4), joins: true, why => Assert.Empty(why));
        story.Run(5);

        Assert.All(story.Up, node => Assert.Null(story.Group.TroubleAt(node)));
    }

    [Theory]
    [InlineData(Ordering.Fifo)]
    [InlineData(Ordering.Causal)]
    [InlineData(Ordering.Total)]
    public void Messages_from_before_a_restart_are_a_gap_for_listeners_but_do_not_count_as_missed(Ordering ordering)
    {
        using var story = new BroadcastStory(
            ordering is Ordering.Total ? Total : new BroadcastSpec(ordering: ordering), change: group => group with { DeliveredKept = 10 });
        long counted = 0, reported = 0;
        using var meter = CountMissed(story, count => counted += count);
        for (var i = 0; i < 50; i++)
            story.Broadcast(1);
        story.Run(10);

        Restart(story, 3);
        story.Listen(3, after: 0, item => reported += item.Missed, completeAfter => reported += completeAfter);
        ShouldDeliver(story);

        Assert.NotEqual(0, reported);
        Assert.Equal(0, counted);
    }

    [Fact]
    public void Messages_that_a_running_member_was_cut_off_from_count_as_missed()
    {
        using var story = new BroadcastStory(
            new BroadcastSpec(), change: group => group with { StabilityTimeout = TimeSpan.FromSeconds(5) });
        story.Group.Checker.MayMiss = true;
        long counted = 0;
        using var meter = CountMissed(story, count => counted += count);

        story.Simulation.Network.Isolate(N(3));
        story.Broadcast(1);
        story.Run(30);
        story.Simulation.Heal();
        story.Run(10);

        Assert.Equal(1, counted);
    }

    private static MeterListener CountMissed(BroadcastStory story, Action<long> add)
    {
        var listener = new MeterListener();
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) =>
        {
            if (story.Group.Settings.Id.Value.Equals(tags[0].Value))
                add(count);
        });
        listener.EnableMeasurementEvents(BroadcastMetrics.Missed);
        return listener;
    }

    private static void Restart(BroadcastStory story, int node)
    {
        story.Simulation.Node(N(node)).Crash();
        story.Simulation.Node(N(node)).Restart();
        story.Run(5);
    }

    private static void ShouldDeliver(BroadcastStory story)
    {
        var text = story.Broadcast(1);
        story.Run(5);
        Assert.All(story.Up, node => Assert.Contains(text, story.Group.DeliveredBy(node)));
    }
}
