using Actors.Broadcast;
using Actors.Membership;
using Actors.Swarms;
using Actors.TestKit;
using CsCheck;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>Bracha's broadcast, case by case. The first members of a story are the liars.</summary>
public sealed class ByzantineTests
{
    private static readonly BroadcastSpec Spec = new(faults: FaultModel.Byzantine);

    [Fact]
    public void Correct_members_can_form_each_quorum_and_two_echo_quorums_share_a_correct_member() => Gen.Int[4, 64].Sample(members =>
    {
        var quorums = new ByzantineQuorums(members);
        Assert.InRange(members, (3 * quorums.Liars) + 1, (3 * quorums.Liars) + 3);
        Assert.True((2 * quorums.Overlapping) - members > quorums.Liars);
        Assert.True(Math.Max(quorums.Overlapping, quorums.MostlyCorrect) <= members - quorums.Liars);
    });

    [Theory, Gate]
    [InlineData(4, 27)]
    [InlineData(25, 1224)]
    public void A_broadcast_costs_what_the_specification_says_and_only_the_first_step_carries_the_body(int members, int messages)
    {
        var latency = TimeSpan.FromMilliseconds(10);
        using var story = new BroadcastStory(Spec, members, latency: latency);
        story.Run(0.2);
        var sizes = new List<int>();
        story.OnSend = m => sizes.Add(BroadcastCodec.Encode(m).Length);

        story.Broadcast(1, bytes: 10_000);
        story.Run(0.5);

        Assert.Equal((messages, messages), (sizes.Count, Spec.Cost(members).Messages));
        Assert.Equal(members - 1, sizes.Count(size => size > 200));
        Assert.Equal(Spec.Cost(members).Steps * latency, story.Group.Checker.SlowestDeliveries.Single());
        story.ShouldLackNothing();
    }

    [Fact]
    public void A_member_that_was_told_another_body_delivers_the_body_of_the_others()
    {
        using var story = new BroadcastStory(Spec, 4, liars: 1);

        story.Liars.Equivocate(story.Liars.Liars[0], node => node == N(4) ? "no" : "yes");
        story.Run(2);

        Assert.All([2, 3, 4], node => Assert.Equal(["yes"], story.DeliveredBy(node)));
    }

    [Theory]
    [InlineData(4, 2)]
    [InlineData(7, 3)]
    public void One_liar_too_many_makes_correct_members_deliver_different_bodies(int members, int liars)
    {
        using var story = new BroadcastStory(Spec, members, liars: liars);

        story.Liars.Equivocate(story.Liars.Liars[0], node => node.Value[1] % 2 == 0 ? "no" : "yes");

        Assert.Equal("BRB4 consistency", Assert.Throws<SimulationFailedException>(() => story.Run(2)).Property);
    }

    [Fact]
    public void With_one_liar_too_many_the_swarm_breaks_integrity_and_consistency()
    {
        var broken = Enumerable.Range(1, 100).Select(seed => ByzantineSwarm.Run(seed, new SwarmOptions(), null, new SimulationOptions(), extraLiars: 1).Failure?.Property);

        Assert.Equal(2, broken.Where(property => property is "BRB3 integrity" or "BRB4 consistency").Distinct().Take(2).Count());
    }

    [Theory, Gate]
    [InlineData(2000, 0)]
    [InlineData(15, 65_536)]
    public void A_burst_beyond_the_buffers_is_delivered_although_a_liar_is_silent(int count, int bytes)
    {
        using var story = new BroadcastStory(Spec, 4, SmallBuffers, liars: 1);

        var sent = Enumerable.Range(0, count).Select(_ => story.Broadcast(2, bytes)).ToList();
        story.Run(3);

        Assert.All([2, 3, 4], node => Assert.Equal(sent, story.DeliveredBy(node)));
    }

    [Fact]
    public void A_member_that_was_cut_off_fetches_more_messages_than_a_stream_is_deep()
    {
        using var story = new BroadcastStory(Spec, 4);
        var cut = story.Simulation.Network.Isolate(N(4));
        var sent = Enumerable.Range(0, 4 * BrachaStream.Depth).Select(_ => story.Broadcast(1)).ToList();
        story.Run(1);

        cut.End();
        story.Run(2);

        Assert.Equal(sent, story.DeliveredBy(4));
    }

    [Fact]
    public void A_member_that_falls_behind_the_buffers_is_told_how_many_messages_it_missed()
    {
        using var story = new BroadcastStory(Spec, 4, SmallBuffers);
        story.Group.Checker.MayMiss = true;
        var missed = 0L;
        story.Listen(4, 0, delivered => missed += delivered.Missed, _ => { });
        var cut = story.Simulation.Network.Isolate(N(4));
        var sent = Enumerable.Range(0, 20).Select(_ => story.Broadcast(1, 30_000)).ToList();
        story.Run(3);

        cut.End();
        story.Run(3);

        Assert.InRange(missed, 14, 19);
        Assert.Equal(sent.Skip((int)missed), story.DeliveredBy(4));
    }

    [Fact, Gate]
    public void Messages_with_forged_senders_are_refused_and_not_held()
    {
        using var story = new BroadcastStory(Spec, 4);
        var group = story.Group.Settings.Id;

        var held = Enumerable.Range(1, 1000).SelectMany(i => new BroadcastMessage[]
        {
            new Authenticated(group, new ParticipantId(N(4 + i), i), new byte[100], new byte[32]),
            new Authenticated(group, new ParticipantId(N(2), i), new byte[100], new byte[32]),
            new LinkOffer(group, new ParticipantId(N(2), long.MaxValue - i), false, new byte[32], new byte[32]),
        }).Select(message => story.Inject(1, message)).ToList();
        story.Broadcast(2);
        story.Run(5);
        GC.Collect();

        Assert.Equal((1000, 2000), (story.Refused["not a member"], story.Refused["not authentic"]));
        Assert.DoesNotContain(held, bytes => bytes.IsAlive);
        story.ShouldLackNothing();
    }

    [Fact]
    public void A_flood_of_runs_numbers_and_bodies_stays_within_the_limits_of_its_sender()
    {
        const int Share = 100_000;
        var account = new SenderAccount(new ByzantineQuorums(4), 0, Share);
        var body = new byte[1000];

        for (var run = 1; run <= 1000; run++)
        {
            var id = new ParticipantId(N(2), run);
            Assert.Null(account.Witness(id with { Incarnation = -run }, 1));
            if (!account.Begin(id))
                continue;
            var stream = account.Find(id)!;
            foreach (var item in Enumerable.Range(1, 300).Select(sequence => new Item(new MessageId(id, sequence), [], body)))
            {
                if (stream.Instance(item.Id.Sequence)?.OnEcho(0, default) is not null && account.MayHold(stream, item))
                    stream.Hold(item, default);
            }
        }

        Assert.Equal((SenderAccount.MaxRuns, 4 * SenderAccount.MaxRuns), (account.Streams.Count, account.Unproven));
        Assert.All(account.Streams, stream => Assert.Equal(BrachaStream.Depth, stream.OpenInstances));
        Assert.InRange(account.Streams.Sum(stream => stream.OpenBytes), Share, Share + (SenderAccount.MaxRuns * Frames.SizeOf(body)));
    }

    [Fact]
    public void Runs_that_send_nothing_do_not_count()
    {
        var account = new SenderAccount(new ByzantineQuorums(4), 0, 1);

        Assert.All(Enumerable.Range(1, 1000), run => Assert.True(account.Begin(new ParticipantId(N(2), run))));
        Assert.Single(account.Streams);
    }

    [Fact]
    public void A_member_starts_above_a_later_run_that_it_has_signed_and_forgotten()
    {
        using var story = new BroadcastStory(Spec, 4);
        var later = new ParticipantId(N(1), long.MaxValue / 2);

        story.Inject(2, new AuthenticatedLinks(story.Group.Settings.Id, later, new SimKeys(N(1), 9)).Offer);
        story.Run(4);
        story.Broadcast(1);
        story.Run(1);

        Assert.InRange(story.Group.MembersAt(N(3)).Members[0].Incarnation - later.Incarnation, 1, TimeSpan.TicksPerSecond);
        story.ShouldLackNothing();
    }

    [Fact]
    public void Settings_that_cannot_hold_with_liars_are_refused_with_the_reason()
    {
        var good = new BroadcastSettings { Id = new GroupId("g"), Members = [N(1), N(2), N(3), N(4)], Spec = Spec, Keys = new SimKeys(N(1), 1) }.Validated();

        Refused(good with { Keys = null }, "keys is missing");
        Refused(good with { Spec = new BroadcastSpec() }, "keys would protect nothing");
        Refused(good with { MayJoin = [] }, "the group that stores the views trusts its members");
        Refused(good with { State = () => throw new InvalidOperationException() }, "the state of a liar");

        static void Refused(BroadcastSettings settings, string reason) => Assert.Contains(reason, Assert.Throws<ArgumentException>(settings.Validated).Message, StringComparison.Ordinal);
    }

    private static BroadcastSettings SmallBuffers(BroadcastSettings settings) => settings with { MaxBufferedBytes = 1 << 20 };
}
