using Actors.Broadcast;
using Actors.TestKit;
using static Actors.Tests.BroadcastTests.BroadcastStory;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>Groups whose members are fixed and are started again.</summary>
public sealed class BroadcastRestartTests
{
    private static readonly BroadcastSpec Total = new(Reliability.UniformReliable, Ordering.Total);

    public static TheoryData<Ordering, FaultModel, Acknowledgement> Specifications => new()
    {
        { Ordering.Fifo, FaultModel.Omission, Acknowledgement.Majority },
        { Ordering.Causal, FaultModel.CrashStop, Acknowledgement.All },
        { Ordering.Total, FaultModel.Omission, Acknowledgement.Majority },
    };

    [Theory]
    [MemberData(nameof(Specifications))]
    public void After_a_rolling_restart_the_members_found_the_group_again_and_all_count(Ordering ordering, FaultModel faults, Acknowledgement acknowledgement)
    {
        using var story = new BroadcastStory(new BroadcastSpec(Reliability.UniformReliable, ordering, faults, acknowledgement: acknowledgement));
        story.Broadcast(1);
        story.Run(5);
        foreach (var node in new[] { 1, 2, 3 })
            Restart(story, node);

        Assert.All([1, 2, 3], node => Assert.Equal((2, 3), (story.Group.MembersAt(N(node)).Number, story.Group.MembersAt(N(node)).Members.Count)));
        story.Simulation.Node(N(2)).Crash();
        story.Run(1);
        var text = story.Broadcast(1);
        story.Run(5);
        Assert.Equal(text, story.DeliveredBy(1)[^1]);
        Assert.Equal(text, story.DeliveredBy(3)[^1]);
        story.ShouldLackNothing();
    }

    [Fact]
    public void Messages_that_waited_for_a_majority_are_delivered_when_the_group_is_founded_again()
    {
        using var story = new BroadcastStory(Total);
        Restart(story, 1);
        Restart(story, 2);
        var waits = story.Broadcast(1);
        story.Run(5);
        Assert.DoesNotContain(waits, story.DeliveredBy(1));

        Restart(story, 3);

        Assert.All([1, 2, 3], node => Assert.Equal([waits], story.DeliveredBy(node)));
    }

    [Fact]
    public void A_message_that_only_one_new_founder_delivered_keeps_its_place()
    {
        using var story = new BroadcastStory(Total);
        Restart(story, 3);
        var before = story.Broadcast(1);
        story.Run(2);
        Assert.Equal([before], story.DeliveredBy(3));
        foreach (var node in new[] { 1, 2 })
            story.Simulation.Node(N(node)).Crash();
        story.Run(1);
        foreach (var node in new[] { 1, 2 })
            story.Simulation.Node(N(node)).Restart();

        // The two restarted members are a majority, but have forgotten the message. They must not continue without the third.
        while (new[] { 1, 2, 3 }.Any(node => story.Group.MembersAt(N(node)).Number < 2))
            story.Run(0.001);
        var cut = story.Simulation.Network.Isolate(N(3));
        var after = story.Broadcast(1);
        story.Run(10);
        Assert.All([1, 2], node => Assert.Empty(story.DeliveredBy(node)));
        cut.End();
        story.Run(10);

        Assert.Equal([before, after], story.DeliveredBy(3));
        Assert.All([1, 2], node => Assert.Equal([after], story.DeliveredBy(node)));     // all had delivered the earlier message, so it is forgotten
    }

    [Fact]
    public void A_sequencer_that_took_a_state_sends_the_messages_that_a_slower_member_lacks()
    {
        using var story = new BroadcastStory(new BroadcastSpec(Reliability.Reliable, Ordering.Total, FaultModel.CrashStop), change: settings => settings with { State = SomeState });
        var first = story.Broadcast(1);
        story.Run(5);
        var (network, losesAll) = (story.Simulation.Network, new LinkFaults { Loss = 1 });
        network.SetFaults(N(1), N(3), losesAll);
        network.SetFaults(N(3), N(2), losesAll);        // so the state comes from the sequencer
        var second = story.Broadcast(1);
        story.Run(1);
        Restart(story, 2);
        Assert.Equal(2, story.Group.StateOf(N(2)).Messages.Count);

        story.Simulation.Node(N(1)).Crash();
        network.SetFaults(N(3), N(2), null);
        story.Run(20);

        Assert.Equal([first, second], story.DeliveredBy(3));
        Assert.Null(story.Group.DifferenceOfStates());
    }

    [Fact]
    public void A_member_that_asks_as_the_first_release_does_gets_the_state_without_the_order()
    {
        using var story = new BroadcastStory(Total, change: settings => settings with { State = SomeState }, latency: TimeSpan.FromMilliseconds(10));
        story.Broadcast(1);
        story.Run(5);
        var sent = new List<BroadcastMessage>();
        story.OnSend = sent.Add;
        story.Simulation.Node(N(3)).Crash();
        story.Simulation.Node(N(3)).Restart();
        while (!sent.OfType<AskState>().Any())
            story.Run(0.001);

        foreach (var giver in new[] { 1, 2 })
            story.Inject(giver, sent.OfType<AskState>().First() with { MaxOrderBytes = 0 });     // arrives before the real request
        story.Run(5);
        story.Broadcast(2);
        story.Run(2);

        Assert.Equal([0], sent.OfType<StatePart>().Select(part => part.OrderBytes).Distinct());
        Assert.Equal(2, story.Group.StateOf(N(3)).Messages.Count);
        Assert.Null(story.Group.DifferenceOfStates());
    }

    [Fact]
    public void The_group_is_not_founded_again_while_a_founder_still_runs()
    {
        using var story = new BroadcastStory(Total);
        Restart(story, 1);
        Restart(story, 2);
        Restart(story, 1);

        Assert.All([1, 2, 3], node => Assert.Equal(1, story.Group.MembersAt(N(node)).Number));
    }

    [Fact, Gate]
    public void A_restart_during_a_new_founding_leaves_the_others_with_the_same_view()
    {
        for (var at = 0; at < 40; at++)
        {
            using var story = new BroadcastStory(new BroadcastSpec(Reliability.UniformReliable, Ordering.Fifo));
            Restart(story, 1);
            Restart(story, 2);
            var greetings = 0;
            story.OnSend = m =>
            {
                if (m is Hello && ++greetings == at)
                    story.Simulation.Node(N(1)).Crash();
            };
            story.Simulation.Node(N(3)).Crash();
            story.Simulation.Node(N(3)).Restart();
            story.Run(5);
            story.OnSend = null;
            if (!story.Simulation.Node(N(1)).IsUp)
                story.Simulation.Node(N(1)).Restart();
            story.Run(10);

            var views = new[] { 1, 2, 3 }.Select(node => story.Group.MembersAt(N(node))).Select(view => $"{view.Number}: {string.Join(", ", view.Members)}").Distinct();
            Assert.StartsWith("2: ", Assert.Single(views), StringComparison.Ordinal);
            var text = story.Broadcast(1);
            story.Run(5);
            Assert.All([1, 2, 3], node => Assert.Equal(text, story.DeliveredBy(node)[^1]));
        }
    }

    private static void Restart(BroadcastStory story, int node)
    {
        story.Simulation.Node(N(node)).Crash();
        story.Run(1);
        story.Simulation.Node(N(node)).Restart();
        story.Run(5);
    }
}
