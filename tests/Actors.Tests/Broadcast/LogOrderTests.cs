using Actors.Broadcast;
using Actors.Membership;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>A total order that a replicated log keeps, with crash recovery.</summary>
public sealed class LogOrderTests
{
    private static readonly BroadcastSpec Log = new(Reliability.UniformReliable, Ordering.Total, FaultModel.CrashRecovery, orderedBy: Orderer.Log);

    [Fact]
    public void Messages_of_all_members_are_delivered_everywhere_in_one_order()
    {
        using var story = new BroadcastStory(Log);
        for (var i = 0; i < 60; i++)
            story.Broadcast(1 + (i % 3));

        story.Run(2);

        Assert.Equal(60, story.DeliveredBy(1).Count);
        Assert.Equal(story.DeliveredBy(1), story.DeliveredBy(2));
        Assert.Equal(story.DeliveredBy(1), story.DeliveredBy(3));
        story.ShouldLackNothing();
    }

    [Fact, Gate]
    public void After_a_crash_of_all_members_they_deliver_old_and_new_messages()
    {
        using var story = new BroadcastStory(Log);
        for (var i = 0; i < 20; i++)
            story.Broadcast(1 + (i % 3));
        story.Run(2);
        var before = story.DeliveredBy(1).ToList();
        foreach (var node in story.Up.ToList())
            story.Simulation.Node(node).Crash();
        story.Run(1);
        foreach (var node in story.Simulation.Nodes.ToList())
            node.Restart();
        story.Run(5);

        var after = story.Broadcast(2);
        story.Run(2);

        foreach (var node in new[] { 1, 2, 3 })
            Assert.Equal([.. before, after], story.DeliveredBy(node));
    }

    [Fact]
    public void A_listener_continues_after_a_crash_from_its_last_position()
    {
        using var story = new BroadcastStory(Log);
        for (var i = 0; i < 10; i++)
            story.Broadcast(2);
        story.Run(2);
        story.Simulation.Node(N(1)).Crash();
        story.Broadcast(2);
        story.Run(2);
        story.Simulation.Node(N(1)).Restart();

        var (heard, refused) = (new List<long>(), new List<long>());
        story.Listen(1, after: 8, delivered => heard.Add(delivered.Position), refused.Add);
        story.Run(5);

        Assert.Equal([9, 10, 11], heard);
        Assert.Empty(refused);
    }

    [Fact]
    public void A_listener_ahead_of_its_member_waits_and_is_refused_only_beyond_the_end_of_the_log()
    {
        using var story = new BroadcastStory(Log);
        var cut = story.Simulation.Network.Isolate(N(1));
        for (var i = 0; i < 10; i++)
            story.Broadcast(2);
        story.Run(10);

        var (heard, refused) = (new List<long>(), new List<long>());
        foreach (var after in new[] { 8, 10, 11 })
            story.Listen(1, after, delivered => heard.Add(delivered.Position), _ => refused.Add(after));
        story.Run(10);
        Assert.Empty(refused);
        cut.End();
        story.Run(10);

        Assert.Equal([9, 10], heard);
        Assert.Equal([11], refused);
    }

    [Fact]
    public void A_member_that_returns_late_learns_how_many_messages_it_missed()
    {
        using var story = new BroadcastStory(Log, change: s => s with { DeliveredKept = 5 });
        story.Group.Checker.MayMiss = true;
        for (var i = 0; i < 40; i++)
        {
            story.Broadcast(1);
            story.Run(0.1);
        }

        var before = story.DeliveredBy(3).ToList();
        story.Run(1);       // its last deliveries are written by then, but a crash may undo a write without a sync
        story.Simulation.Node(N(3)).Disk.MakeDurable();
        story.Simulation.Node(N(3)).Crash();
        story.Simulation.Node(N(3)).Restart();
        var refused = new List<long>();
        story.Listen(3, after: 0, _ => { }, refused.Add);
        story.Run(5);
        var after = story.Broadcast(2);
        story.Run(2);

        Assert.Equal([35], refused);
        Assert.Equal([.. before.TakeLast(5), after], story.DeliveredBy(3));
    }

    [Fact]
    public void Without_a_majority_no_message_is_delivered_and_later_all_are()
    {
        using var story = new BroadcastStory(Log);
        var cut = story.Simulation.Network.Isolate(N(1));
        var text = story.Broadcast(1);

        story.Run(10);
        Assert.Empty(story.DeliveredBy(1));
        cut.End();
        story.Run(10);

        foreach (var node in new[] { 1, 2, 3 })
            Assert.Equal([text], story.DeliveredBy(node));
    }

    [Fact]
    public void A_member_names_all_members()
    {
        using var story = new BroadcastStory(Log);
        story.Run(1);

        var view = story.Group.MembersAt(new NodeId("n2"));

        Assert.Equal(["n1", "n2", "n3"], view.Members.Select(member => member.Node.Value));
        Assert.Equal((1, true), (view.Number, view.IsWhole));
    }

    [Fact, Gate]
    public void The_message_of_a_crashed_sender_is_delivered_by_all_members_or_by_none()
    {
        for (var steps = 0; steps < 12; steps++)
        {
            using var story = new BroadcastStory(Log);
            var left = steps;
            story.Group.SentByLog = _ =>
            {
                if (--left == 0)
                    story.Simulation.Node(N(2)).Crash();
            };
            story.Broadcast(2);
            story.Run(20);

            Assert.Equal(story.DeliveredBy(1), story.DeliveredBy(3));
            Assert.InRange(story.DeliveredBy(1).Count, 0, 1);
        }
    }
}
