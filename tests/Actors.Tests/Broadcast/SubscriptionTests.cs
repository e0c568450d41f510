using System.Text;
using Actors.Broadcast;
using CsCheck;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>What an application gets from <see cref="IBroadcastGroup.SubscribeAsync"/>.</summary>
public sealed class SubscriptionTests
{
    private static readonly BroadcastSpec ByLog =
        new(Reliability.UniformReliable, Ordering.Total, FaultModel.CrashRecovery, orderedBy: Orderer.Log);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_subscriber_that_starts_before_the_kept_deliveries_gets_the_gap_and_then_the_rest(bool isLogged)
    {
        using var story = new BroadcastStory(isLogged ? ByLog : new BroadcastSpec(), nodes: 1, group => group with { DeliveredKept = 2 });
        Send(story, 5);

        var items = Take(story, Subscribe(story, BroadcastCursor.Start), 3);

        Assert.Equal(["missed 3", "n1.4", "n1.5"], items.Select(Line));
        Assert.Equal([3, 4, 5], items.Select(item => item.Cursor.Position));
    }

    [Fact]
    public void The_messages_that_a_log_has_forgotten_are_reported_once()
    {
        var log = new DeliveredLog(kept: 10, keptBytes: 1 << 20, member: default, run: 0, new DeliveryCounter());
        log.GoOnAfter(49);
        log.Add(id: default, payload: default, missed: 50);
        List<long> gaps = [];

        log.Add(new Listen(After: 0, Note, (_, _) => Assert.Fail("the subscriber is refused")) { ReportsGaps = true });

        Assert.Equal([50], gaps);

        bool Note(Delivered item)
        {
            gaps.Add(item.Missed);
            return true;
        }
    }

    [Theory, Gate]
    [InlineData(12_000, 0)]
    [InlineData(21_000, 1_000)]
    public void A_subscriber_that_pauses_gets_each_message_or_its_gap_and_continues(int sent, int missed)
    {
        using var story = new BroadcastStory(new BroadcastSpec(), nodes: 1);
        var subscription = Subscribe(story, BroadcastCursor.Start);
        Send(story, 1);
        Take(story, subscription, 1);

        Send(story, sent);
        var items = Take(story, subscription, sent - missed + Math.Sign(missed));

        Assert.Equal(missed, items.Sum(item => item.Missed));
        Assert.Equal(1 + sent, items[^1].Position);
        Assert.All(items.Zip(items.Skip(1)), pair =>
            Assert.Equal(Math.Max(pair.Second.Missed, 1), pair.Second.Position - pair.First.Position));
    }

    [Fact]
    public void A_cursor_resumes_without_a_gap_in_its_own_run_and_so_does_its_plain_position()
    {
        using var story = new BroadcastStory(new BroadcastSpec(), nodes: 1);
        Send(story, 3);
        var cursor = Take(story, Subscribe(story, BroadcastCursor.Start), 2)[^1].Cursor;

        Assert.Equal(["n1.3"], Take(story, Subscribe(story, BroadcastCursor.Parse($"{cursor}")), 1).Select(Line));
        Assert.Equal(["n1.3"], Take(story, Subscribe(story, BroadcastCursor.Parse("2")), 1).Select(Line));
    }

    [Theory]
    [InlineData(false, "missed 1, n1.3, n1.4, n1.5")]
    [InlineData(true, "n1.3, n1.4, n1.5")]
    public void A_cursor_from_before_a_restart_skips_no_message_of_the_new_run(bool isLogged, string expected)
    {
        using var story = new BroadcastStory(isLogged ? ByLog : new BroadcastSpec(), nodes: 1);
        Send(story, 2);
        var cursor = Take(story, Subscribe(story, BroadcastCursor.Start), 2)[^1].Cursor;
        story.Simulation.Node(N(1)).Crash();
        story.Simulation.Node(N(1)).Restart();
        story.Run(3);
        Send(story, 3);

        var lines = expected.Split(", ");
        Assert.Equal(lines, Take(story, Subscribe(story, cursor), lines.Length).Select(Line));
    }

    [Fact]
    public void A_subscription_continues_with_a_gap_when_its_participant_restarts()
    {
        using var story = new BroadcastStory(new BroadcastSpec());
        story.Group.Checker.MayMiss = true;     // the new participant lacks the message of the old one
        var subscription = Subscribe(story, BroadcastCursor.Start);
        Send(story, 1);
        var before = Take(story, subscription, 1)[0];
        var later = before.Id.Origin with { Incarnation = before.Id.Origin.Incarnation + 1 };
        var peer = story.Group.MembersAt(N(1)).Members[1];

        story.Inject(1, new Digest(story.Group.Settings.Id, peer, Asks: false, [new Extent(later, 0, 0)]));
        var gap = Take(story, subscription, 1)[0];

        Assert.Equal("missed 1", Line(gap));
        Assert.NotEqual(before.Cursor.Run, gap.Cursor.Run);
    }

    [Fact]
    public void A_restarted_member_does_not_repeat_what_its_subscriber_had_read_before_it_ended()
    {
        using var story = new BroadcastStory(new BroadcastSpec());
        story.Group.Checker.MayMiss = true;
        var subscription = Subscribe(story, BroadcastCursor.Start);
        story.Broadcast(2);
        story.Run(0.02);
        Assert.True(Ends(subscription.MoveNextAsync().AsTask()));
        Assert.True(Ends(subscription.DisposeAsync().AsTask()));
        story.Simulation.Node(N(1)).Crash();
        var sentMeanwhile = story.Broadcast(2);
        story.Run(10);

        story.Simulation.Node(N(1)).Restart();

        Assert.Equal(["missed 1", sentMeanwhile], Take(story, Subscribe(story, BroadcastCursor.Start), 2).Select(Line));

        bool Ends(Task task)
        {
            story.Run(0.02);
            return task.IsCompletedSuccessfully;
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Without_a_cursor_the_first_loop_begins_at_the_call_and_a_later_loop_at_its_start(bool isLogged, bool reportsGaps)
    {
        using var story = new BroadcastStory(isLogged ? ByLog : new BroadcastSpec(), nodes: 1);
        var group = story.Group.GroupAt(N(1));
        Send(story, 1);
        var items = reportsGaps ? group.SubscribeAsync() : group.ListenAsync();
        Send(story, 2);

        Assert.Equal(["n1.2", "n1.3"], Take(story, items.GetAsyncEnumerator(), 2).Select(Line));

        var later = items.GetAsyncEnumerator();
        var next = later.MoveNextAsync().AsTask();
        Send(story, 1);
        Assert.True(next.IsCompletedSuccessfully);
        Assert.Equal("n1.4", Line(later.Current));
    }

    [Fact]
    public void A_subscription_whose_loop_begins_too_late_gets_a_gap()
    {
        using var story = new BroadcastStory(new BroadcastSpec(), nodes: 1, group => group with { DeliveredKept = 2 });
        Send(story, 1);
        var items = story.Group.GroupAt(N(1)).SubscribeAsync();
        Send(story, 5);

        Assert.Equal(["missed 3", "n1.5", "n1.6"], Take(story, items.GetAsyncEnumerator(), 3).Select(Line));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void A_restart_of_the_participant_is_a_gap_only_after_the_call(bool isCalledBefore, int missed)
    {
        using var story = new BroadcastStory(new BroadcastSpec());
        story.Group.Checker.MayMiss = true;
        var group = story.Group.GroupAt(N(1));
        var items = group.SubscribeAsync();
        Send(story, 1);
        var members = story.Group.MembersAt(N(1)).Members;
        var later = members[0] with { Incarnation = members[0].Incarnation + 1 };
        story.Inject(1, new Digest(story.Group.Settings.Id, members[1], Asks: false, [new Extent(later, 0, 0)]));
        story.Run(5);
        if (!isCalledBefore)
            items = group.SubscribeAsync();
        Send(story, 1);

        Assert.Equal(missed, Take(story, items.GetAsyncEnumerator(), 1)[0].Missed);
    }

    [Fact]
    public void A_subscription_from_before_its_member_has_read_the_log_begins_with_a_gap()
    {
        using var story = new BroadcastStory(ByLog, nodes: 1);
        Send(story, 2);
        story.Simulation.Node(N(1)).Crash();
        story.Simulation.Node(N(1)).Restart();
        var items = story.Group.GroupAt(N(1)).SubscribeAsync();
        story.Run(3);
        Send(story, 1);

        Assert.Equal(["missed 1", "n1.3"], Take(story, items.GetAsyncEnumerator(), 2).Select(Line));
    }

    [Fact]
    public void The_text_of_a_cursor_keeps_both_of_its_parts() =>
        Gen.Select(Gen.Long[1, long.MaxValue], Gen.Long[0, long.MaxValue]).Sample((incarnation, position) =>
        {
            var cursor = new BroadcastCursor(BroadcastCursor.RunOf(new ParticipantId(N(1), incarnation)), position);

            Assert.Equal(cursor, BroadcastCursor.Parse($"{cursor}"));
        });

    [Theory]
    [InlineData(1, 799_999)]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void A_cursor_of_another_incarnation_or_member_gets_a_gap_and_all_kept_messages(int node, long distance)
    {
        using var story = new BroadcastStory(new BroadcastSpec(), nodes: 1);
        Send(story, 3);
        var own = Take(story, Subscribe(story, BroadcastCursor.Start), 1)[0].Id.Origin;
        var cursor = new BroadcastCursor(BroadcastCursor.RunOf(new ParticipantId(N(node), own.Incarnation + distance)), Position: 2);

        var items = Take(story, Subscribe(story, BroadcastCursor.Parse($"{cursor}")), 4);

        Assert.Equal(["missed 1", "n1.1", "n1.2", "n1.3"], items.Select(Line));
    }

    [Fact]
    public void A_saved_cursor_of_16_digits_gets_a_gap_and_all_kept_messages()
    {
        using var story = new BroadcastStory(new BroadcastSpec(), nodes: 1);
        Send(story, 3);

        var items = Take(story, Subscribe(story, BroadcastCursor.Parse("4217650000000002")), 4);

        Assert.Equal(["missed 1", "n1.1", "n1.2", "n1.3"], items.Select(Line));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-1")]
    [InlineData("1-")]
    [InlineData("1-2-3")]
    [InlineData("n1-2")]
    [InlineData("99999999999999999999")]
    public void A_text_that_is_no_cursor_is_refused(string text) => Assert.Throws<FormatException>(() => BroadcastCursor.Parse(text));

    private static IAsyncEnumerator<Delivered> Subscribe(BroadcastStory story, BroadcastCursor after) =>
        story.Group.GroupAt(N(1)).SubscribeAsync(after).GetAsyncEnumerator();

    private static void Send(BroadcastStory story, int count)
    {
        foreach (var batch in Enumerable.Range(0, count).Chunk(1_000))
        {
            Array.ForEach(batch, _ => story.Broadcast(1));
            story.Run(1);
        }
    }

    private static List<Delivered> Take(BroadcastStory story, IAsyncEnumerator<Delivered> subscription, int count)
    {
        List<Delivered> items = [];
        while (items.Count < count)
        {
            var next = subscription.MoveNextAsync().AsTask();
            if (!next.IsCompleted)
                story.Run(1);
            Assert.True(next is { IsCompletedSuccessfully: true, Result: true }, $"item {items.Count + 1} has not come: {next.Exception}");
            items.Add(subscription.Current);
        }

        return items;
    }

    private static string Line(Delivered item) => item.Missed > 0 ? $"missed {item.Missed}" : Encoding.UTF8.GetString(item.Payload.Span);
}
