using Actors.Membership;
using Actors.Replication;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Stories of live members that leave a view, because their node stops or because an operator removes it.</summary>
public sealed class LeavingStoryTests
{
    private static readonly string[] Kinds = ["all", "majority", "directed", "chain"];

    public static TheoryData<string, int> Sizes => EachKindWith(2, 3, 6);

    public static TheoryData<string, int> Places => EachKindWith(0, 1, 3);

    [Theory, Gate]
    [MemberData(nameof(Places))]
    public void Three_of_six_nodes_stop_at_once_and_the_others_continue_until_they_return(string kind, int first)
    {
        using var story = Begin(6, kind);
        var leaving = Line(story).GetRange(first, 3);
        var staying = Line(story).Except(leaving).ToList();

        Assert.InRange(Stop(story, leaving), TimeSpan.Zero, Ms(250));

        ShouldBeQuick(story, [story.Put(staying[0], "k", "1")], Ms(400));
        Assert.Equal(staying.Order(), story.Status(story.Primary).Members.Order());
        leaving.ForEach(node => story.Node(node).Restart());
        story.Whole();
    }

    [Theory, Gate]
    [MemberData(nameof(Sizes))]
    public void All_nodes_stop_at_once_and_start_again(string kind, int nodes)
    {
        using var story = Begin(nodes, kind);
        var all = Line(story);

        Assert.InRange(Stop(story, all), TimeSpan.Zero, Ms(500));

        all.ForEach(node => story.Node(node).Restart());
        story.Whole();
        Assert.Equal("1", story.Value(story.Get(all[0], "begin")));
    }

    [Theory, Gate]
    [MemberData(nameof(Places))]
    public void A_node_that_has_left_delays_no_write_and_does_not_join_again_while_it_stops(string kind, int place)
    {
        using var story = Begin(4, kind);
        var node = Line(story)[place];

        ShouldBeQuick(story, UnderLoad(story, () => story.PrepareToStop(node, () => { })), Ms(200));

        story.Simulation.RunFor(Seconds(5));
        var status = story.Status(story.Primary);
        Assert.DoesNotContain(node, status.Members.Concat(status.Learners));
        Assert.Contains(node, status.Nodes);
    }

    [Fact]
    public void Five_nodes_that_lose_two_disks_while_a_third_node_is_stopped_wait_for_an_operator_and_keep_their_writes()
    {
        using var story = Begin(5, "majority");
        var line = Line(story);
        var (survivor, stopped) = (line[0], line[4]);
        Stop(story, [stopped]);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(survivor, "k", "1")).Outcome);

        foreach (var lost in line.GetRange(1, 2).Select(story.Node))
        {
            lost.Crash();
            lost.Disk.Wipe();
            lost.Restart();
        }

        story.Node(stopped).Restart();
        story.Simulation.RunFor(Seconds(30));
        Assert.Equal(Outcome.Unavailable, story.Ended(story.Put(survivor, "k", "2")).Outcome);

        story.GoOnFrom(survivor);
        story.Whole();
        Assert.Equal("1", story.Value(story.Get(stopped, "k")));
    }

    // The balancer sees that the node leads nothing now, and would give it a group back.
    [Theory, Gate]
    [InlineData("all")]
    [InlineData("majority")]
    public void A_node_that_is_ready_to_stop_does_not_take_over_again_and_delays_no_write(string kind)
    {
        using var story = Begin(3, kind);
        var (stopping, isReady) = (story.Primary, false);
        story.PrepareToStop(stopping, () => isReady = true);
        story.Simulation.RunUntil(() => isReady, Seconds(5));
        story.Simulation.RunFor(Seconds(2));
        var successor = story.Primary;

        ShouldBeQuick(story, UnderLoad(story, () => story.Transfer(successor, stopping)), Ms(100));

        Assert.NotEqual(stopping, successor);
        Assert.Equal(successor, story.Primary);
    }

    [Theory]
    [InlineData(3, 2, 0)]
    [InlineData(4, 4, 0)]
    [InlineData(4, 2, 1)]
    public void A_node_stays_in_the_view_when_too_few_members_that_answer_would_remain(int nodes, int minInView, int dead)
    {
        using var story = new Story(nodes, s => s with { Commit = CommitRule.Majority, MinInView = minInView }).Begin();
        foreach (var node in story.Backups.TakeLast(dead))
            story.Node(node).Crash();
        story.Simulation.RunFor(Seconds(1));

        Assert.InRange(Stop(story, [story.Backup]), TimeSpan.Zero, Ms(50));

        Assert.Equal(nodes, story.Status(story.Primary).Members.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void One_of_three_members_stops_and_writes_wait_for_it_only_two_heartbeats(int place)
    {
        using var story = Begin(3, "all");
        var line = Line(story);
        story.Ended(story.Put(line[2], "k", "1"));

        Stop(story, [line[place]]);

        ShouldBeQuick(story, [story.Put(story.Primary, "k", "2")], Ms(200));
    }

    [Fact]
    public void A_head_that_missed_the_removal_of_a_dead_node_learns_it_from_the_next_request()
    {
        using var story = Begin(4, "chain");
        var line = Line(story);
        story.Node(line[3]).Crash();
        story.Simulation.RunFor(Seconds(3));
        var cut = story.Simulation.Network.Isolate(line[0]);
        Assert.Equal("", story.Change(line[3], join: false, line[2]));
        story.Simulation.RunFor(Ms(20));
        cut.End();
        Assert.Contains(line[3], story.Status(line[0]).Nodes);

        Assert.Contains("does not belong", story.Change(line[3], join: false, line[0]), StringComparison.Ordinal);

        story.Repeatedly(() => !story.Status(line[0]).Nodes.Contains(line[3]));
    }

    [Fact]
    public void No_stop_gives_one_region_a_majority()
    {
        static string RegionOf(NodeId node) => node.Value switch { "n1" or "n2" => "eu", "n3" or "n4" => "us", _ => "asia" };
        using var story = new Story(5, s => s with { Commit = CommitRule.Majority, RegionOf = RegionOf }).Begin();

        Stop(story, [new NodeId("n4")]);
        story.Simulation.RunFor(Seconds(1));
        Stop(story, [new NodeId("n3")]);

        Assert.Equal(["n1", "n2", "n3", "n5"], story.Status(new NodeId("n1")).Members.Select(node => node.Value).Order());
    }

    [Theory, Gate]
    [MemberData(nameof(Places))]
    public void A_node_that_reaches_no_other_does_not_wait_long(string kind, int place)
    {
        using var story = Begin(4, kind);
        var node = Line(story)[place];
        story.Simulation.Network.Isolate(node);

        Assert.InRange(Stop(story, [node]), TimeSpan.Zero, Ms(500));
    }

    [Theory, Gate]
    [MemberData(nameof(Places))]
    public void The_removal_of_a_live_member_fails_no_request_on_any_node(string kind, int place)
    {
        using var story = Begin(4, kind);
        var node = Line(story)[place];

        ShouldBeQuick(story, UnderLoad(story, () => Assert.Equal("", story.Change(node, join: false))), Ms(200));

        Assert.Equal(ReplicaRole.Outside, story.Status(node).Role);
    }

    [Theory, Gate]
    [MemberData(nameof(Places))]
    public void A_member_that_is_removed_from_an_idle_group_is_soon_outside(string kind, int place)
    {
        using var story = Begin(4, kind);
        var node = Line(story)[place];

        Assert.Equal("", story.Change(node, join: false));

        story.Simulation.RunFor(Ms(500));
        Assert.Equal(ReplicaRole.Outside, story.Status(node).Role);
        ShouldBeQuick(story, [story.Put(node, "k", "1")], Ms(200));
    }

    private static TheoryData<string, int> EachKindWith(params int[] numbers)
    {
        var data = new TheoryData<string, int>();
        foreach (var kind in Kinds)
            Array.ForEach(numbers, number => data.Add(kind, number));
        return data;
    }

    private static Story Begin(int nodes, string kind)
    {
        var story = new Story(nodes, s => kind switch
        {
            "majority" => s with { Commit = CommitRule.Majority },
            "directed" => s with { Authority = ViewAuthority.Directory },
            "chain" => s with { Protocol = Protocol.Chain },
            _ => s,
        }).Begin();
        story.Simulation.RunFor(Seconds(2));
        return story;
    }

    private static List<NodeId> Line(Story story) => [story.Primary, .. story.Backups];

    /// <summary>Ends each node as soon as it is ready. Returns the time until the last one has ended.</summary>
    private static TimeSpan Stop(Story story, List<NodeId> nodes)
    {
        var (began, ended) = (story.Simulation.Now, TimeSpan.Zero);
        nodes.ForEach(node => story.PrepareToStop(node, () => story.Simulation.After(TimeSpan.Zero, () =>
        {
            ended = story.Simulation.Now;
            story.Node(node).Crash();
        })));
        story.Simulation.RunUntil(() => !nodes.Exists(node => story.Node(node).IsUp), Seconds(5));
        return ended - began;
    }

    /// <summary>Clients on all nodes write and read for a second. <paramref name="change"/> comes after a fifth of it.</summary>
    private static List<Answer> UnderLoad(Story story, Action change)
    {
        var (answers, nodes) = (new List<Answer>(), Line(story));
        for (var i = 0; i < 400; i++)
        {
            var (node, turn) = (nodes[i % nodes.Count], i / nodes.Count % 4);
            var mode = turn == 1 ? ReadMode.Linearizable : ReadMode.Stale;
            var at = Ms(5) * i / 2;
            story.Simulation.After(at, () => answers.Add(turn % 2 == 0 ? story.Put(node, "k", "1") : story.Get(node, "k", mode)));
        }

        story.Simulation.RunFor(Ms(200));
        change();
        story.Simulation.RunFor(Ms(800));
        return answers;
    }

    private static void ShouldBeQuick(Story story, List<Answer> answers, TimeSpan limit)
    {
        Assert.Equal([Outcome.Ok], answers.Select(answer => story.Ended(answer).Outcome).Distinct());
        Assert.InRange(answers.Max(answer => answer.Took), TimeSpan.Zero, limit);
    }
}
