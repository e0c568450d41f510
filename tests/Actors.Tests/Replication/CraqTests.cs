using System.Buffers;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>A chain with <c>reads = any</c>: every link answers reads, and never with an old value.</summary>
public sealed class CraqTests
{
    [Fact]
    public async Task Reads_are_linearizable_on_all_seeds()
    {
        var sweep = await Sweeps.RunAsync(Swarm.Craq, 100);

        if (sweep.Seeds > 1)
            Assert.All([LinkReads.Clean, LinkReads.Dirty], read => Assert.True(sweep.Sometimes[read] > 0, $"never seen: {read}"));
    }

    [Fact]
    public async Task A_commit_with_a_dropped_acknowledgement_does_not_count_for_the_next_view()
    {
        var sweep = new SwarmSweep(755, 755) { Swarm = Swarm.Craq };

        await sweep.RunAsync();

        Assert.Empty(sweep.Violations.Select(run => $"SEED={run.Seed}: {run.Failure!.Message}"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_link_on_the_clients_node_answers_a_clean_read_alone(int link)
    {
        using var story = Begin();
        var sent = new List<ReplicationMessage>();
        story.Messages = sent.Add;

        Assert.Equal("1", story.Value(story.Get(N(link), "begin")));

        Assert.DoesNotContain(sent, m => m.Group == story.Settings.Id && m is Requests or Replies or AskVersion or PassReads);
    }

    [Theory]
    [InlineData(true, false, "begin", true)]
    [InlineData(true, false, "other", false)]
    [InlineData(true, true, "be", true)]
    [InlineData(true, true, "c", false)]
    [InlineData(false, false, "other", true)]
    public void A_link_asks_the_tail_only_when_a_write_in_flight_may_change_the_answer(bool namesKeys, bool scans, string key, bool asks)
    {
        using var story = Begin(namesKeys);
        var outside = story.Outside();
        story.Simulation.Network.CutOneWay(N(3), N(2));     // the head does not hear of the commit
        var put = story.Ended(story.Put(N(1), "begin", "2"));
        var questions = 0;
        story.Messages = m => questions += m is AskVersion ? 1 : 0;
        var bytes = Encoding.UTF8.GetBytes(key);

        outside.Send(N(1), LogPosition.Zero, new Request(RequestKind.Read, 1, default, KeyValueCodec.WriteQuery(
            scans ? new KeyValueQuery { Op = KeyValueOp.Scan, Prefix = bytes, Limit = 10 } : new KeyValueQuery { Op = KeyValueOp.Get, Key = bytes })));
        story.Simulation.RunFor(Ms(20));

        Assert.Equal((asks, asks), (questions > 0, outside.Replies.Single().Result.Index == put.Reply!.Value.Index));
    }

    [Fact]
    public void A_view_without_a_middle_link_commits_nothing_until_the_lease_of_that_link_has_ended()
    {
        using var story = Begin();

        Assert.Equal("", story.Change(N(2), join: false));

        Assert.InRange(story.Ended(story.Put(N(1), "begin", "2")).Took, story.Settings.LeaseDuration * 0.8, Seconds(1));
    }

    [Fact]
    public void Without_the_directory_reads_run_down_the_chain()
    {
        using var story = Begin();
        Array.ForEach(["d1", "d2", "d3"], node => story.Node(new NodeId(node)).Crash());
        story.Simulation.RunFor(Seconds(1));
        var passed = 0;
        story.Messages = m => passed += m is PassReads ? 1 : 0;

        Assert.Equal("1", story.Value(story.Get(N(2), "begin")));
        Assert.Equal(2, passed);
    }

    [Fact]
    public void A_client_asks_the_links_in_turn_and_only_the_tail_for_a_while_after_a_dirty_read()
    {
        var spread = new ReadSpread { Links = [N(1), N(2), N(3)] };

        spread.Delayed(Ms(1), Seconds(1));

        Assert.Equal([N(3), N(3), N(3)], Three(Ms(1079)));
        Assert.Equal(spread.Links, Three(Ms(1100)).Order());
        Assert.Equal(spread.Next(default, Ms(2000)), spread.Next(default, Ms(2009)));

        List<NodeId> Three(TimeSpan now) => [.. spread.Links.Select((_, turn) => spread.Next(default, now + turn * Ms(10)))];
    }

    private static Story Begin(bool namesKeys = true)
    {
        var wiring = new SimGroupOptions { Machine = () => namesKeys ? new KeyValueMachine() : new WithoutKeys() };
        var story = new Story(3, s => s with { Protocol = Protocol.Chain, Reads = ReadGuard.Any }, wiring: wiring).Begin();
        story.Simulation.RunFor(Ms(500));
        return story;
    }

    private sealed class WithoutKeys : IStateMachine
    {
        private readonly KeyValueMachine _machine = new();

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => _machine.Apply(command, context, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _machine.Query(query, state, reply);
    }
}
