using Actors.Broadcast;
using Actors.Membership;
using Actors.Swarms;
using Actors.TestKit;
using Xunit.Abstractions;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>Plumtree over HyParView in the simulator.</summary>
public sealed class PlumtreeTests(ITestOutputHelper output)
{
    private static readonly BroadcastSpec Spec = new(dissemination: Dissemination.Plumtree);

    [LongTheory, Seeds(1)]
    public void When_a_tenth_of_1000_members_crash_at_once_the_others_miss_nothing_and_repair_their_trees(int seed)
    {
        var (wiring, recording) = (new SimBroadcastOptions(), new RunRecording());
        using var simulation = new Simulation(seed, wiring.Apply(new SimulationOptions { Recording = recording }));
        simulation.Network.Faults = new LinkFaults { MinDelay = TimeSpan.FromMilliseconds(5), MaxDelay = TimeSpan.FromMilliseconds(15) };
        var members = Enumerable.Range(1, 1000).Select(N).ToArray();
        simulation.RandomFor("roles").Shuffle(members);
        var group = new SimBroadcast(simulation, new BroadcastSettings { Id = new GroupId("large"), Members = members, Spec = Spec }, wiring);
        simulation.RunFor(TimeSpan.FromSeconds(5));
        Phase("first messages", 1, 1000);
        var stable = Phase("stable", 3, 1000);

        simulation.After(TimeSpan.FromMilliseconds(30), () => Array.ForEach(members[900..], node => simulation.Node(node).Crash()));
        var crash = Phase("crash", 3, 900);
        var repair = Phase("repair", 9, 900);
        var repaired = Phase("stable again", 3, 900);

        Assert.Null(group.Checker.Lacking());
        Assert.All(members[..900], node => Assert.Equal(3 * 19, group.DeliveredBy(node).Count));
        Assert.All([stable, repaired], phase => Assert.InRange(phase.Redundancy, 0, 0.05));
        Assert.InRange(repaired.Hops, 1, stable.Hops + 2);
        Assert.InRange(stable.Hops, Spec.Cost(1000).Steps, 2 * Spec.Cost(1000).Steps);
        Assert.All(members[..50], node => Assert.InRange(group.MembersAt(node).Members.Count(member => simulation.Node(member.Node).IsUp), 3, 1 + HyParView.ActiveSize));

        // A new link hangs a whole subtree below a member that may be a leaf. So only a path with several new links is longer than twice the old depth.
        var old = stable.Paths.Select(path => path[^1]).ToHashSet();
        var longest = crash.Paths.Where(path => path.Length > 2 * stable.Hops).ToList();
        output.WriteLine($"seed {seed}: {longest.Count} of {crash.Paths.Count} paths are longer than twice the depth; the longest path has {crash.Paths.MaxBy(path => path.Length)!.Count(link => !old.Contains(link))} new links");
        Assert.All(longest, path => Assert.InRange(path.Count(link => !old.Contains(link)), 2, path.Length));
        Assert.InRange(crash.Hops, 1, 3 * stable.Hops);
        Assert.InRange(repair.Hops, 1, 2 * stable.Hops);

        // Three members broadcast at the same moment, once a second.
        (double Redundancy, int Hops, List<Link[]> Paths) Phase(string name, int seconds, int running)
        {
            recording.Cut();
            for (var i = 0; i < seconds; i++)
            {
                Array.ForEach(members[..3], node => group.Broadcast(node));
                simulation.RunFor(TimeSpan.FromSeconds(1));
            }

            var (copies, paths) = CopiesAndPaths(recording);
            var hops = paths.Max(path => path.Length);
            var redundancy = (copies / (3.0 * seconds * (running - 1))) - 1;
            output.WriteLine($"seed {seed}, {name}: redundancy {redundancy:F3}, {hops} hops, {group.Checker.SlowestDeliveries.TakeLast(3 * seconds).Max().TotalMilliseconds:F0} ms");
            return (redundancy, hops, paths);
        }
    }

    [Fact, Gate]
    public void When_all_members_send_at_once_each_message_still_takes_one_copy_for_each_member()
    {
        using var story = new BroadcastStory(Spec, 30);
        story.Run(60);
        var copies = 0;
        story.OnSend = m => copies += m is Gossip gossip ? gossip.Payloads.Count : 0;

        for (var round = 0; round < 5; round++)
        {
            copies = 0;
            foreach (var node in story.Up)
                story.Group.Broadcast(node);
            story.Run(1);
        }

        Assert.InRange(copies, 30 * Spec.Cost(30).Messages, 1.05 * 30 * Spec.Cost(30).Messages);
        story.ShouldLackNothing();
    }

    [Fact, Gate]
    public void Two_halves_with_full_views_find_each_other_after_a_partition()
    {
        using var story = new BroadcastStory(Spec, 12);
        var cut = story.Simulation.Network.Partition([.. Enumerable.Range(1, 6).Select(N)]);
        story.Run(60);
        Assert.All(story.Up, node => Assert.Equal(6, story.Group.MembersAt(node).Members.Count));
        story.Broadcast(1);
        story.Broadcast(12);

        cut.End();
        story.Run(15);

        story.ShouldLackNothing();
    }

    [Fact, Gate]
    public void A_restarted_member_fetches_the_kept_messages_and_is_told_of_the_forgotten_ones()
    {
        using var story = new BroadcastStory(Spec, 8, settings => settings with { StabilityTimeout = TimeSpan.FromSeconds(10) });
        story.Simulation.Node(N(8)).Crash();
        story.Broadcast(1);
        story.Run(15);
        var kept = Enumerable.Range(0, 3 * Frames.InAnswer).Select(_ => story.Broadcast(1, 40_000)).ToList();
        story.Run(1);

        story.Simulation.Node(N(8)).Restart();
        story.Run(1);
        var missed = 0L;
        story.Listen(8, 0, delivered => missed += delivered.Missed, _ => { });
        story.Run(0.1);

        Assert.Equal(1, missed);
        Assert.Equal(kept, story.DeliveredBy(8));
    }

    [Fact]
    public void A_sender_is_refused_while_its_buffer_is_full_of_young_messages()
    {
        using var story = new BroadcastStory(Spec, 3, settings => settings with { MaxBufferedBytes = 1 << 20 });

        for (var i = 0; i < 20; i++)
            story.Broadcast(1, 60_000);
        story.Run(11);
        story.Broadcast(1, 60_000);
        story.Run(1);

        Assert.Equal((3, 18), (story.Refused["overloaded"], story.DeliveredBy(3).Count));
    }

    [Fact]
    public void Nodes_that_are_not_members_get_neither_a_place_in_a_view_nor_a_tree()
    {
        using var story = new BroadcastStory(Spec, 2);
        var (group, stranger, neighbor) = (story.Group.Settings.Id, new ParticipantId(N(9), 1), story.Group.MembersAt(N(1)).Members[1]);

        story.Inject(1, new JoinOverlay(group, stranger));
        story.Inject(1, new ForwardJoin(group, neighbor, stranger.Node, 0));
        story.Inject(1, new Gossip(group, neighbor, new MessageId(stranger, 1), 0, false, false, [new byte[1]]));
        story.Run(2);

        Assert.Equal((2, 2), (story.Refused["not a member"], story.Group.MembersAt(N(1)).Members.Count));
        Assert.Empty(story.DeliveredBy(1));
    }

    /// <summary>How many copies of messages have arrived, and the links that each member's first copy has passed.</summary>
    private static (int Copies, List<Link[]> Paths) CopiesAndPaths(RunRecording recording)
    {
        var (copies, paths) = (0, new Dictionary<(MessageId, NodeId), Link[]>());
        foreach (var sent in recording.Messages.Where(sent => sent.Lost.Length == 0))
        {
            for (var i = 0; sent.Message is Gossip gossip && i < gossip.Payloads.Count; i++, copies++)
            {
                var id = gossip.First with { Sequence = gossip.First.Sequence + i };
                if (sent.ToNode != id.Origin.Node)
                    paths.TryAdd((id, sent.ToNode), [.. paths.GetValueOrDefault((id, sent.FromNode), []), new Link(id.Origin.Node, sent.FromNode, sent.ToNode)]);
            }
        }

        return (copies, [.. paths.Values]);
    }

    private sealed record Link(NodeId Origin, NodeId From, NodeId To);
}
