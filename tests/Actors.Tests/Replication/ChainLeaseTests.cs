using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.TestKit;
using Actors.Timing;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Leases in a chain: the tail answers reads at once, and never with an old value.</summary>
public sealed class ChainLeaseTests
{
    private static readonly NodeId[] Directory = [new("d1"), new("d2"), new("d3")];
    private static readonly byte[] Query = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = "begin"u8.ToArray() });

    [Fact]
    public void A_read_under_a_lease_is_answered_by_the_tail_alone()
    {
        using var story = Begin();
        var asked = new List<NodeId>();
        var answered = new List<NodeId>();
        Assert.Equal("1", story.Value(story.Get(N(1), "begin")));       // the client learns which replica answers reads
        story.Messages = m =>
        {
            if (m is PassReads pass)
                asked.Add(pass.From.Node);
            if (m is Replies { Items: [{ Kind: RequestKind.Read }] } replies)
                answered.Add(replies.From);
        };

        Assert.Equal("1", story.Value(story.Get(N(1), "begin")));
        Assert.Empty(asked);
        Assert.Equal([N(3)], answered);
    }

    [Fact]
    public void A_barrier_read_goes_down_the_chain_even_with_a_lease()
    {
        using var story = Begin();
        var asked = new List<NodeId>();
        story.Messages = m =>
        {
            if (m is PassReads pass)
                asked.Add(pass.From.Node);
        };

        Assert.Equal("1", story.Value(story.Get(N(3), "begin", ReadMode.Barrier)));
        Assert.Equal([N(1), N(2)], asked);
    }

    [Fact]
    public void Without_the_directory_leases_expire_and_reads_go_down_the_chain()
    {
        using var story = Begin();
        Assert.Equal("1", story.Value(story.Get(N(3), "begin")));
        foreach (var node in Directory)
            story.Node(node).Crash();
        story.Simulation.RunFor(story.Settings.LeaseDuration + Ms(10));
        var asked = 0;
        story.Messages = m => asked += m is PassReads ? 1 : 0;

        Assert.Equal("1", story.Value(story.Get(N(3), "begin")));
        Assert.Equal(2, asked);
    }

    [Fact]
    public void When_the_tail_dies_the_next_tail_answers_reads_after_the_lease()
    {
        using var story = Begin();
        Assert.Equal("1", story.Value(story.Get(N(1), "begin")));
        story.Node(N(3)).Crash();
        var get = story.Ended(story.Get(N(1), "begin"));

        Assert.Equal(Outcome.Ok, get.Outcome);
        Assert.InRange(get.Took, story.Settings.KickAfter, story.Settings.KickAfter * 2 + Promise(story));
    }

    [Fact, Gate]
    public void A_new_tail_reads_by_its_own_lease_when_the_lease_of_the_earlier_tail_has_expired()
    {
        using var story = Begin();
        var outside = story.Outside();
        var (decided, read) = (TimeSpan.Zero, TimeSpan.Zero);
        story.Messages = m =>
        {
            if (m is ViewChanged { Record.Epoch.Value: 2 } && decided == TimeSpan.Zero)
                decided = story.Simulation.Now;
            if (m is Replies { Items: [{ Kind: RequestKind.Read, Result.Outcome: Outcome.Ok }] } replies && replies.From == N(2) && read == TimeSpan.Zero)
                read = story.Simulation.Now;
        };
        story.Node(N(3)).Crash();
        for (var i = 0; read == TimeSpan.Zero && i < 5_000; i++)
        {
            outside.Send(N(2), LogPosition.Zero, new Request(RequestKind.Read, i, default, Query));
            story.Simulation.RunFor(Ms(1));
        }

        Assert.InRange(read - decided, Promise(story) - Ms(5), Promise(story) + Ms(100));
    }

    [Fact]
    public void A_new_tail_does_not_wait_when_the_earlier_tail_stays_in_the_view()
    {
        using var story = Begin();
        story.Node(N(2)).Crash();
        story.Repeatedly(() => story.Status(N(1)).Members.Count == 2);
        story.Node(N(2)).Restart();
        var longest = TimeSpan.Zero;
        for (var i = 0; story.Status(N(1)).Members.Count < 3 && i < 1_000; i++)
        {
            var put = story.Ended(story.Put(N(1), "k", $"{i}"));
            Assert.Equal(Outcome.Ok, put.Outcome);
            longest = put.Took > longest ? put.Took : longest;
        }

        story.Whole();
        Assert.Equal(ReplicaRole.Tail, story.Status(N(2)).Role);
        Assert.InRange(longest, TimeSpan.Zero, Promise(story) / 2);
    }

    [Fact]
    public void A_restarted_tail_answers_nothing_while_an_earlier_tail_may_have_a_lease()
    {
        using var story = Begin();
        var put = story.Put(N(1), "k", "1");
        story.Node(N(3)).Crash();
        story.Node(N(3)).Restart();
        var restarted = story.Simulation.Now;
        story.Ended(put);

        Assert.Equal(Outcome.Ok, put.Outcome);
        Assert.InRange(story.Simulation.Now - restarted, Promise(story), Promise(story) + Ms(100));
    }

    /// <summary>Found by seed 8825: an answer that was ready before its machine paused leaves after the pause. Its age must be the one at the time when it was made.</summary>
    [Fact]
    public void An_answer_that_leaves_after_a_pause_of_its_machine_has_the_age_at_the_time_when_it_was_made()
    {
        using var story = Begin(hesitations: 1);
        var outside = story.Outside();
        outside.Send(N(3), LogPosition.Zero, new Request(RequestKind.StaleRead, 1, default, Query));
        story.Simulation.RunFor(Ms(5));
        story.Node(N(3)).Pause(Seconds(3));
        story.Simulation.RunFor(Seconds(2.9));
        Assert.Empty(outside.Replies);
        story.Simulation.RunFor(Seconds(0.2));

        Assert.InRange(Assert.Single(outside.Replies).AgeMs, 1, 3 * story.Settings.ElectionTimeout.TotalMilliseconds);
    }

    [Theory, Gate]
    [InlineData(1.0, 1.1, false)]       // the clock of the new tail is as much too fast as the setting allows
    [InlineData(0.91, 1.0, false)]      // the clock of the old tail is as much too slow as the setting allows
    [InlineData(1.0, 2.0, true)]        // the clock of the new tail is faster than the setting allows
    [InlineData(0.5, 1.0, true)]
    public void A_removed_tail_answers_after_its_successor_only_when_clocks_drift_more_than_the_setting_allows(double holder, double others, bool does)
    {
        var broken = new List<string>();
        for (var phase = 0; phase < 100; phase += 13)
            broken.AddRange(ReadAtARemovedTail(holder, others, Ms(phase)));

        Assert.Equal(does ? ["Removed Readers Are Silent"] : [], broken.Distinct());
    }

    [Fact]
    public void A_new_tail_stays_silent_for_the_lease_of_the_earlier_tail_even_when_the_next_view_begins()
    {
        using var story = Begin(nodes: 4);
        var outside = story.Outside();
        foreach (var link in new[] { N(1), N(2), N(3) })
            story.Simulation.Network.CutOneWay(N(4), link);
        story.Simulation.RunFor(Ms(200));       // the others notice its silence before it notices theirs
        foreach (var link in new[] { N(1), N(2), N(3) })
            story.Simulation.Network.CutOneWay(link, N(4));
        var (isDecided, isActive) = (false, false);
        story.Messages = m =>
        {
            if (m is not ViewChanged { Record: { Epoch.Value: 2 } record })
                return;
            if (!isDecided)
                story.Simulation.After(TimeSpan.Zero, () => Array.ForEach(Directory, node => Part(story, N(4), node)));     // or the old tail learns of the view when it renews its lease
            (isDecided, isActive) = (true, isActive || record.IsActive);
        };
        story.Simulation.RunUntil(() => isActive, Seconds(10));
        Assert.Equal("", story.Change(N(2), join: false));
        Assert.Equal(3, story.Epoch.Value);
        var put = story.Put(N(1), "begin", "2");
        for (var i = 0; !put.HasCome; i++)
        {
            outside.Send(N(4), LogPosition.Zero, new Request(RequestKind.Read, i, default, Query));
            story.Simulation.RunFor(Ms(1));         // ends the story when the old tail answers after the new one
        }

        Assert.Equal(Outcome.Ok, put.Outcome);
        Assert.Contains(outside.Replies, r => r.Kind is RequestKind.Read);
        Assert.InRange(put.Took, story.Settings.LeaseDuration / 2, Promise(story) + Ms(100));
    }

    [Fact]
    public void A_restarted_tail_waits_for_the_lease_even_when_it_has_missed_a_view()
    {
        using var story = Begin(nodes: 4, kickAfter: Seconds(10));
        Assert.Equal("", story.Change(N(4), join: false));
        story.Repeatedly(() => story.Status(N(3)).Role is ReplicaRole.Tail);

        // The tail promises epoch 3 when it sees a message of it, and crashes before it knows that view.
        var (tail, promise) = (story.Node(N(3)), new GroupKeys(story.Settings.Id).Promise);
        tail.Crash();
        var writes = new WriteSet();
        writes.Put(Table.Meta, promise, (Replication.Promise.Decode(tail.Disk.Get(Table.Meta, promise)!) with { Epoch = new(3) }).Encode());
        tail.Disk.Write(writes);
        Assert.Equal("", story.Change(N(4), join: true));
        story.Simulation.RunUntil(() => story.Epoch.Value == 3, Seconds(5));
        Assert.Equal("", story.Change(N(4), join: false));
        tail.Restart();
        var put = story.Ended(story.Put(N(1), "begin", "2"));

        Assert.Equal(Outcome.Ok, put.Outcome);
        Assert.Equal(4, story.Epoch.Value);
        Assert.InRange(put.Took, Promise(story), TimeSpan.MaxValue);
    }

    /// <summary>Cuts the tail off from the other members, and from the directory once that has decided on a view without it. Returns the properties that its reads break after the new tail has answered.</summary>
    private static IEnumerable<string> ReadAtARemovedTail(double holder, double others, TimeSpan phase)
    {
        using var story = Begin();
        story.Node(N(3)).Clock.Rate = holder;
        foreach (var other in new[] { N(1), N(2) })
            story.Node(other).Clock.Rate = others;
        story.Simulation.RunFor(Seconds(1) + phase);
        var outside = story.Outside();
        foreach (var link in new[] { N(1), N(2) })
            Part(story, N(3), link);
        var decided = false;
        story.Messages = m =>
        {
            if (m is not ViewChanged { Record.Epoch.Value: 2 } || decided)
                return;
            decided = true;
            story.Simulation.After(TimeSpan.Zero, () => Array.ForEach(Directory, node => Part(story, N(3), node)));
        };
        story.Simulation.RunUntil(() => decided, Seconds(10));
        var put = story.Put(N(1), "begin", "2");
        try
        {
            for (var i = 0; i < 1_000; i++)
            {
                outside.Send(N(3), LogPosition.Zero, new Request(RequestKind.Read, i, default, Query));
                story.Simulation.RunFor(Ms(1));
            }
        }
        catch (SimulationFailedException failure)
        {
            return [failure.Property];
        }

        Assert.Equal(Outcome.Ok, put.Outcome);
        Assert.Contains(outside.Replies, r => r.Kind is RequestKind.Read);      // the old tail answered for a while
        return [];
    }

    private static void Part(Story story, NodeId one, NodeId other)
    {
        story.Simulation.Network.CutOneWay(one, other);
        story.Simulation.Network.CutOneWay(other, one);
    }

    private static Story Begin(double hesitations = 0, int nodes = 3, TimeSpan? kickAfter = null)
    {
        var story = new Story(nodes, hesitations: hesitations, change: s => s with
        {
            Protocol = Protocol.Chain,
            Reads = ReadGuard.Lease,
            ElectionTimeout = Ms(300),
            HeartbeatInterval = Ms(50),
            LeaseDuration = Ms(270),
            MaxClockDrift = 0.1,
            KickAfter = kickAfter ?? s.KickAfter,
        }).Begin();
        story.Simulation.RunFor(Ms(200));
        return story;
    }

    private static TimeSpan Promise(Story story) => Lease.PromiseFor(story.Settings.LeaseDuration, story.Settings.MaxClockDrift);
}
