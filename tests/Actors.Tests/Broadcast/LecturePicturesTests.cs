using Actors.Broadcast;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>The pictures of the classic lecture on reliable broadcast. Every recipient sends the message on, and duplicates are dropped.</summary>
public sealed class LecturePicturesTests
{
    private static readonly BroadcastSpec Eager = new(Reliability.Reliable, Ordering.None, FaultModel.CrashStop, Dissemination.Eager);

    [Fact]
    public void Without_a_crash_every_copy_except_the_first_is_dropped()
    {
        using var story = new BroadcastStory(Eager);
        var copies = 0;
        story.OnSend = m => copies += m is Data ? 1 : 0;

        var text = story.Broadcast(1);
        story.Run(1);

        Assert.Equal(4, copies);     // two by the sender, one by each recipient
        foreach (var node in new[] { 1, 2, 3 })
            Assert.Equal([text], story.DeliveredBy(node));
    }

    public static TheoryData<string, int> SpecsAndSends()
    {
        var data = new TheoryData<string, int>();
        foreach (var name in Specs.Keys)
        {
            for (var sends = 0; sends <= 3; sends++)
                data.Add(name, sends);
        }

        return data;
    }

    private static readonly Dictionary<string, BroadcastSpec> Specs = new()
    {
        ["eager"] = Eager,
        ["direct"] = new(Reliability.Reliable, Ordering.Fifo, FaultModel.CrashStop),
        ["causal, lossy links"] = new(Reliability.Reliable, Ordering.Causal, FaultModel.Omission),
        ["tree"] = new(Reliability.Reliable, Ordering.None, FaultModel.CrashStop, Dissemination.Tree(3)),
        ["uniform, all"] = new(Reliability.UniformReliable, Ordering.None, FaultModel.CrashStop, acknowledgement: Acknowledgement.All),
        ["uniform, majority"] = new(Reliability.UniformReliable, Ordering.Fifo, FaultModel.Omission),
        ["uniform, eager"] = new(Reliability.UniformReliable, Ordering.Causal, FaultModel.Omission, Dissemination.Eager),
    };

    [Theory, Gate, MemberData(nameof(SpecsAndSends))]
    public void The_sender_crashes_after_some_of_its_sends_and_all_others_deliver_or_none(string spec, int sends)
    {
        using var story = new BroadcastStory(Specs[spec], nodes: 4);
        story.CrashAfterSends<Data>(1, sends);

        var text = story.Broadcast(1);
        if (sends == 0)
            CrashIfUp(story, 1);
        story.Run(20);

        foreach (var node in new[] { 2, 3, 4 })
            Assert.Equal(sends == 0 ? [] : [text], story.DeliveredBy(node));
        story.ShouldLackNothing();
    }

    [Fact]
    public void A_crash_of_a_recipient_before_its_delivery_does_not_affect_the_others()
    {
        using var story = new BroadcastStory(Eager);
        story.OnSend = m =>
        {
            if (m is Data)
                CrashIfUp(story, 3);
        };

        var text = story.Broadcast(1);
        story.Run(5);

        Assert.Equal([text], story.DeliveredBy(1));
        Assert.Equal([text], story.DeliveredBy(2));
        story.ShouldLackNothing();
    }

    [Fact]
    public void If_the_sender_and_the_only_recipient_crash_no_correct_member_needs_to_deliver()
    {
        using var story = new BroadcastStory(Eager);
        story.CrashAfterSends<Data>(1, 1);
        story.Broadcast(1);
        story.Simulation.RunUntil(() => !story.Simulation.Node(N(1)).IsUp, TimeSpan.FromSeconds(1));
        story.Simulation.Node(N(2)).Crash();

        story.Run(10);

        Assert.Empty(story.DeliveredBy(3));
        story.ShouldLackNothing();
    }

    [Fact]
    public void The_recipient_crashes_after_it_has_forwarded_and_all_deliver()
    {
        using var story = new BroadcastStory(Eager);
        story.OnSend = m =>
        {
            if (m is not Data)
                return;
            if (m.From.Node == N(1))
                CrashIfUp(story, 1);     // its first send was to n2
            if (m.From.Node == N(2))
                CrashIfUp(story, 2);
        };

        var text = story.Broadcast(1);
        story.Run(10);

        Assert.Equal([N(3)], story.Up);
        Assert.Equal([text], story.DeliveredBy(3));
        story.ShouldLackNothing();
    }

    [Fact]
    public void Uniform_broadcast_forbids_a_run_that_reliable_broadcast_allows()
    {
        using var story = new BroadcastStory(new BroadcastSpec(Reliability.Reliable, Ordering.None, FaultModel.CrashStop));
        story.CrashAfterSends<Data>(1, 1);
        story.Broadcast(1);
        // The only recipient delivers, and crashes before it can tell anybody.
        story.Group.Checker.Delivered = (node, _) => story.Simulation.After(TimeSpan.Zero, () => CrashIfUp(story, 2));

        story.Run(10);

        Assert.Empty(story.DeliveredBy(3));
        Assert.Null(story.Group.Checker.Lacking());
        Assert.Equal("URB4 uniform agreement", story.Group.Checker.Lacking(uniform: true)?.Property);
    }

    private static void CrashIfUp(BroadcastStory story, int node)
    {
        if (story.Simulation.Node(N(node)).IsUp)
            story.Simulation.Node(N(node)).Crash();
    }
}
