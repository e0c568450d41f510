using Actors.Broadcast;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>The bounds in bytes on what a member holds for its application.</summary>
public sealed class BufferBytesTests
{
    private const int MessageBytes = 60_000;
    private const int MaxBytes = 1 << 20;
    private const int Fitting = MaxBytes / MessageBytes;

    private static readonly BroadcastSpec ByLog =
        new(Reliability.UniformReliable, Ordering.Total, FaultModel.CrashRecovery, orderedBy: Orderer.Log);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_keeps_only_the_deliveries_that_fit(bool isLogged)
    {
        using var story = StoryOf(isLogged ? ByLog : new BroadcastSpec(), nodes: 1);
        Send(story, 50);

        var items = story.Group.GroupAt(N(1)).SubscribeAsync(BroadcastCursor.Start).GetAsyncEnumerator();

        Assert.Equal(50 - Fitting, ReadAll(story, items)[0].Missed);
    }

    [Fact]
    public void A_subscriber_that_pauses_holds_only_the_deliveries_that_fit()
    {
        using var story = StoryOf(new BroadcastSpec(), nodes: 1);
        Send(story, 1);
        var items = story.Group.GroupAt(N(1)).SubscribeAsync(BroadcastCursor.Start).GetAsyncEnumerator();
        Assert.True(HasNext(story, items));

        Send(story, 50);

        var read = ReadAll(story, items);
        Assert.Equal(Fitting, read.FindIndex(item => item.Missed > 0));
        Assert.Equal(50, read.Sum(item => Math.Max(item.Missed, 1)));
    }

    [Fact]
    public void Without_a_quorum_a_member_takes_only_the_broadcasts_that_fit_and_takes_more_when_they_are_ordered()
    {
        using var story = StoryOf(ByLog, nodes: 3);
        story.Simulation.Node(N(2)).Crash();
        story.Simulation.Node(N(3)).Crash();

        Burst(story, 50);
        story.Simulation.Node(N(2)).Restart();
        story.Run(10);
        Assert.Equal(Fitting, story.DeliveredBy(1).Count);

        Burst(story, 50);
        Assert.Equal(2 * Fitting, story.DeliveredBy(1).Count);
    }

    [Fact]
    public void Before_a_node_has_joined_only_the_broadcasts_that_fit_wait()
    {
        var early = new EarlyBroadcasts(new BroadcastSettings { Id = new("news"), Members = [N(1)] }, MaxBytes);
        List<BroadcastResult> refusals = [];
        var request = new BroadcastRequest(new byte[MessageBytes], (result, _) => refusals.Add(result));

        for (var i = 0; i <= Fitting; i++)
            early.Add(request, TimeSpan.Zero);
        early.TakeNext();
        early.Add(request, TimeSpan.Zero);

        Assert.Equal([BroadcastResult.Overloaded], refusals);
    }

    private static BroadcastStory StoryOf(BroadcastSpec spec, int nodes) =>
        new(spec, nodes, group => group with { MaxBufferedBytes = MaxBytes });

    private static void Send(BroadcastStory story, int count)
    {
        for (var i = 0; i < count; i++)
        {
            story.Broadcast(1, MessageBytes);
            story.Run(0.1);
        }
    }

    private static void Burst(BroadcastStory story, int count)
    {
        for (var i = 0; i < count; i++)
            story.Broadcast(1, MessageBytes);
        story.Run(2);
    }

    private static List<Delivered> ReadAll(BroadcastStory story, IAsyncEnumerator<Delivered> items)
    {
        List<Delivered> read = [];
        while (HasNext(story, items))
            read.Add(items.Current);
        return read;
    }

    private static bool HasNext(BroadcastStory story, IAsyncEnumerator<Delivered> items)
    {
        var next = items.MoveNextAsync().AsTask();
        story.Run(0.01);
        return next is { IsCompletedSuccessfully: true, Result: true };
    }
}
