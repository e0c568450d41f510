using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Rules of groups with views from the directory that random faults seldom or never put to the test.</summary>
public sealed class DirectedRulesStoryTests
{
    private static readonly NodeId[] Directory = [new("d1"), new("d2"), new("d3")];

    [Theory, Gate]
    [InlineData(Protocol.Chain, 1)]
    [InlineData(Protocol.Chain, 2)]
    [InlineData(Protocol.PrimaryBackup, 1)]
    [InlineData(Protocol.PrimaryBackup, 2)]
    public void A_removed_node_that_is_added_again_through_any_member_is_taken_in_at_once(Protocol protocol, int through)
    {
        using var story = Begin(protocol, nodes: 3);
        Assert.Equal("", story.Change(N(3), join: false));
        story.Repeatedly(() => story.Status(N(3)).Role is ReplicaRole.Outside);

        Assert.Equal("", story.Change(N(3), join: true, N(through)));
        story.Simulation.RunFor(Seconds(1));

        Assert.Equal([N(1), N(2), N(3)], story.Status(N(1)).Members);
    }

    [Theory]
    [InlineData(Protocol.Chain, 1)]
    [InlineData(Protocol.PrimaryBackup, 2)]
    public void All_members_learn_of_the_removal_of_a_node_that_was_left_out_before(Protocol protocol, int through)
    {
        using var story = Begin(protocol, nodes: 3);
        story.Node(N(3)).Crash();
        story.Repeatedly(() => story.Status(N(1)).Members.Count == 2);

        Assert.Equal("", story.Change(N(3), join: false, N(through)));
        story.Simulation.RunFor(Seconds(1));

        Assert.All([N(1), N(2)], member => Assert.Equal([N(1), N(2)], story.Status(member).Nodes));
    }

    [Fact]
    public void A_new_tail_answers_a_client_that_never_repeats_its_command()
    {
        using var story = Begin(Protocol.Chain, nodes: 3);
        var client = story.Outside();
        var session = client.Register(N(1));
        client.Send(N(1), session);     // the answer names the run of the head
        story.Simulation.RunFor(Ms(10));
        story.Node(N(3)).Crash();

        client.Send(N(1), session, RawClient.Increment(1, "n"));
        story.Simulation.RunFor(3 * story.Settings.KickAfter);

        Assert.Equal(Outcome.Ok, Assert.Single(client.Replies, reply => reply.Kind is RequestKind.Command).Result.Outcome);
        Assert.Equal("1", story.Value(story.Get(N(1), "n")));
    }

    [Fact, Gate]
    public void A_client_without_a_link_reads_at_all_links_except_while_its_key_is_written_all_the_time()
    {
        using var story = new Story(3, s => s with { Protocol = Protocol.Chain, Reads = ReadGuard.Any }, spares: 1).Begin();
        story.Simulation.RunFor(Seconds(1));
        Read(writes: false);        // the client learns the links
        story.Simulation.RunFor(Seconds(5));

        Assert.All(Read(writes: false), reads => Assert.InRange(reads, 60, 140));
        Assert.InRange(Read(writes: true)[2], 270, 300);
        story.Simulation.RunFor(Seconds(5));
        Assert.All(Read(writes: false), reads => Assert.InRange(reads, 60, 140));

        // Returns how many of 300 reads each link has answered.
        int[] Read(bool writes)
        {
            var readers = new List<NodeId>();
            story.Messages = m => readers.AddRange(m is Replies { Items: [{ Kind: RequestKind.Read }] } r ? [r.From] : []);
            for (var i = 0; i < 300; i++)
            {
                if (writes)
                    story.Put(N(1), "begin", $"{i}");
                Assert.Equal(Outcome.Ok, story.Ended(story.Get(N(4), "begin")).Outcome);
            }

            return [.. story.Settings.InitialMembers.Select(link => readers.Count(reader => reader == link))];
        }
    }

    [Fact, Gate]
    public void A_chain_in_doubt_serves_without_leases_until_a_neighbour_is_silent()
    {
        using var story = Begin(Protocol.Chain, nodes: 3, s => s with { Reads = ReadGuard.Lease });
        story.Simulation.RunFor(Seconds(2));
        story.Simulation.Network.CutOneWay(N(2), Directory[2]);      // so the doubt lasts
        story.Node(Directory[0]).Crash();
        story.Node(Directory[1]).Crash();
        story.Simulation.RunFor(Seconds(3));
        story.GoOnWithDirectoryOf(Directory[2]);
        story.Simulation.RunFor(Seconds(15));

        var passed = 0;
        story.Messages = m => passed += m is PassReads ? 1 : 0;
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(N(1), "k", "1")).Outcome);
        Assert.Equal("1", story.Value(story.Get(N(3), "k")));
        Assert.Equal(2, passed);

        story.Node(N(2)).Crash();
        story.Simulation.RunFor(3 * story.Settings.KickAfter);
        foreach (var neighbour in (NodeId[])[N(1), N(3)])
        {
            Assert.Equal(ReplicaRole.Sealed, story.Status(neighbour).Role);
            Assert.NotEqual(Outcome.Ok, story.Ended(story.Get(neighbour, "k", timeout: Seconds(2))).Outcome);
            Assert.NotEqual(Outcome.Ok, story.Ended(story.Put(neighbour, "k", "2", timeout: Seconds(2))).Outcome);
        }
    }

    [Theory, Gate]
    [InlineData(Protocol.Chain)]
    [InlineData(Protocol.PrimaryBackup)]
    public void Members_that_serve_and_a_learner_that_hears_them_refuse_to_accept_a_loss(Protocol protocol)
    {
        using var story = Begin(protocol, nodes: 3, WithSlowTransfers);
        story.Node(N(3)).Crash();
        Fill(story);
        story.Node(N(3)).Restart();
        story.Repeatedly(() => story.Status(N(3)).Role is ReplicaRole.Learner);

        foreach (var node in (NodeId[])[N(3), N(2), N(1)])
            Assert.Contains("nothing has to be given up", AcceptLoss(story, node), StringComparison.Ordinal);

        story.Whole();
        Assert.Empty(story.Status(N(1)).Losses);
    }

    [Theory]
    [InlineData(Protocol.Chain)]
    [InlineData(Protocol.PrimaryBackup)]
    public void A_loss_is_accepted_only_by_a_replica_with_data_and_at_the_end_of_its_log(Protocol protocol)
    {
        using var story = Begin(protocol, nodes: 3, s => s with { MinInView = 1 });
        story.Node(N(2)).Crash();
        story.Node(N(3)).Crash();
        story.Repeatedly(() => story.Status(N(1)).Members.Count == 1);
        story.Node(N(1)).Crash();
        story.Node(N(3)).Disk.Wipe();
        story.Node(N(2)).Restart();
        story.Node(N(3)).Restart();
        story.Simulation.RunFor(Seconds(5));

        Assert.Equal("n3 holds no data of group 'story'", AcceptLoss(story, N(3)));
        Assert.All([-1, 1], by => Assert.EndsWith("look at the status again", AcceptLoss(story, N(2), by), StringComparison.Ordinal));
        Assert.Empty(story.Status(N(2)).Losses);
        Assert.Equal("", AcceptLoss(story, N(2)));
    }

    [Fact, Gate]
    public void A_middle_member_stores_its_state_before_it_lends_it_when_the_tail_has_cut_more_of_the_log()
    {
        var wiring = new SimGroupOptions { SettingsAt = (node, s) => node.Id == N(2) ? s with { StateFlushInterval = Seconds(60) } : s };
        using var story = new Story(4, s => WithSlowTransfers(s) with { Protocol = Protocol.Chain }, wiring: wiring).Begin();

        var offers = BeginTransfer(story, N(4));

        Assert.Equal((N(2), story.Status(N(3)).CommitIndex), (offers[0].From.Node, offers[0].Position.Index));
        story.Whole();
    }

    [Fact, Gate]
    public void A_middle_member_lends_a_newer_state_when_a_restarted_tail_has_cut_more_of_its_log()
    {
        using var story = Begin(Protocol.Chain, nodes: 4, s => WithSlowTransfers(s) with { KickAfter = Seconds(5) });
        var offers = BeginTransfer(story, N(4));
        var cut = story.Simulation.Network.CutOneWay(N(4), N(3));       // so the tail does not know that the learner needs its log
        story.Node(N(3)).Crash();
        story.Node(N(3)).Restart();
        Fill(story, keys: 20);
        cut.End();
        story.Simulation.RunFor(Seconds(0.5));

        Assert.True(offers[^1].Position > offers[0].Position);
        story.Whole();
    }

    [Theory, Gate]
    [InlineData(Protocol.Chain, 1)]
    [InlineData(Protocol.PrimaryBackup, 2)]
    public void A_state_transfer_ends_with_its_view_and_continues_in_the_next_one(Protocol protocol, int removed)
    {
        using var story = Begin(protocol, nodes: 5, WithSlowTransfers);
        var first = BeginTransfer(story, N(5))[0];
        story.Simulation.RunFor(Ms(100));       // until all have joined the view
        Assert.Equal("", story.Change(N(removed), join: false));
        story.Simulation.RunFor(Ms(100));
        var epochs = new HashSet<Epoch>();
        story.Messages = m => epochs.UnionWith(m is StateOffer or FetchState or StateChunk ? [((ReplicaMessage)m).Epoch] : []);

        story.Simulation.RunFor(Seconds(5));

        Assert.Equal([first.Epoch.Next()], epochs);
        Assert.Contains(N(5), story.Status(N(3)).Members);
    }

    private static GroupSettings WithSlowTransfers(GroupSettings settings)
        => settings with { LogLimitBytes = 4_000, TransferChunkBytes = 1_000, TransferBytesPerSecond = 64 << 10 };

    /// <summary>Wipes a node of a full group, and waits until it fetches the state. Returns the offers, also those still to come.</summary>
    private static List<StateOffer> BeginTransfer(Story story, NodeId node)
    {
        Fill(story);
        var (offers, isFetching) = (new List<StateOffer>(), false);
        story.Messages = m =>
        {
            if (m is StateOffer offer)
                offers.Add(offer);
            isFetching |= m is StateChunk;
        };
        story.Node(node).Crash();
        story.Node(node).Disk.Wipe();
        story.Node(node).Restart();
        story.Simulation.RunUntil(() => isFetching, Seconds(20));
        return offers;
    }

    /// <summary>Writes 1 kB to each key, and waits until the logs are cut.</summary>
    private static void Fill(Story story, int keys = 200)
    {
        for (var i = 0; i < keys; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(N(1), $"k{i}", new string('x', 1_000))).Outcome);
        story.Simulation.RunFor(Ms(300));
    }

    private static string AcceptLoss(Story story, NodeId node, int beyondTheEnd = 0)
    {
        var own = story.Status(node);
        return story.AcceptLoss(node, new LogPosition(own.LastEpoch, own.LastIndex + beyondTheEnd));
    }

    private static Story Begin(Protocol protocol, int nodes, Func<GroupSettings, GroupSettings>? change = null)
        => new Story(nodes, s => (change?.Invoke(s) ?? s) with { Protocol = protocol, Authority = ViewAuthority.Directory }).Begin();
}
