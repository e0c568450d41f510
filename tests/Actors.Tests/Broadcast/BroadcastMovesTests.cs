using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.TestKit;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>Broadcast groups outlive the nodes that founded them.</summary>
public sealed class BroadcastMovesTests
{
    private static readonly BroadcastSpec Uniform = new(Reliability.UniformReliable, Ordering.Fifo);
    private static readonly BroadcastSpec[] Specs =
        [Uniform, new(), new(Reliability.Reliable, Ordering.Causal), new(Reliability.UniformReliable, Ordering.Causal)];

    [Theory, Gate, Seeds(4)]
    public void All_members_are_replaced_twice_while_they_broadcast(int seed) => ReplaceTwice(seed);

    [Fact, Gate]
    public void A_seed_repeats_its_run() => Assert.Equal(ReplaceTwice(8), ReplaceTwice(8));

    [Theory, Gate, Seeds(4)]
    public void A_restart_during_a_move_does_not_grow_the_group(int seed)
    {
        using var story = new OpenGroupStory(seed, Specs[seed % Specs.Length]);
        var random = new Random(seed);
        story.Add(1, 2, 3, 4, 5, 6);
        story.Leave(1, 2);
        story.Simulation.RunUntil(() => story.MostMembers == 4, TimeSpan.FromSeconds(10));
        story.Run(random.Next(4) / 2.0);

        var node = story.Simulation.Node(story.View!.Nodes[random.Next(story.View.Members.Count)]);
        node.Crash();
        node.Restart();
        story.Decommission(1, 2);

        story.ShouldWork(members: 3);
        Assert.Equal(4, story.MostMembers);
    }

    [Theory, Gate, Seeds(2)]
    public void Two_dead_members_of_five_are_replaced(int seed)
    {
        using var story = new OpenGroupStory(seed, Specs[seed % Specs.Length], founders: 5);
        story.Add(1, 2, 3, 4, 5, 6, 7, 8);
        story.Crash(1, 4);

        story.Decommission(1, 4);

        story.ShouldWork(members: 5);
    }

    [Fact, Gate]
    public void The_group_begins_again_from_the_register_when_its_founders_are_long_gone()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 3, 4, 5, 6);
        story.Decommission(1, 2, 3);
        var before = story.View!.Number;

        story.Restart(4, 5, 6);

        story.ShouldWork(members: 3, hasBegunAgain: true);
        Assert.Equal(before + 1, story.View.Number);
    }

    [Fact]
    public void A_group_that_has_lost_its_majority_continues_from_its_last_member()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 3, 4, 5, 6);
        story.Crash(1, 2);

        story.Decommission(1, 2);

        story.ShouldWork(members: 3, hasBegunAgain: true);
    }

    [Theory, Gate, Seeds(4)]
    public void A_restarted_member_counts_again_without_an_operator(int seed)
    {
        using var story = new OpenGroupStory(seed, Specs[seed % Specs.Length]);
        story.Add(1, 2, 3, 4);

        story.Restart(1);
        story.Run(5);
        story.Restart(2);

        story.ShouldWork(members: 3);
        Assert.Equal("", story.Await(() => story.GroupAt(N(3)).JoinAsync(N(2))));
        Assert.Equal(3, story.View!.Number);
    }

    [Theory, Gate, Seeds(4)]
    public void A_group_continues_when_most_members_restart_at_once(int seed)
    {
        using var story = new OpenGroupStory(seed, Specs[seed % Specs.Length]);
        story.Add(1, 2, 3);

        story.Restart(1, 2);

        story.ShouldWork(members: 3);
    }

    [Theory, Gate, Seeds(4)]
    public void A_group_that_has_shrunk_grows_back_also_after_a_restart_of_all(int seed)
    {
        using var story = new OpenGroupStory(seed, Specs[seed % Specs.Length], founders: 5);
        story.Add(1, 2, 3, 4, 5);
        story.Decommission(4, 5);

        story.Add(6);
        story.ShouldWork(members: 4);
        story.Restart(1, 2, 3, 6);
        story.Add(7, 8);

        story.ShouldWork(members: 5, hasBegunAgain: true);
        Assert.Equal(5, story.MostMembers);
    }

    [Fact]
    public void A_member_that_an_operator_has_removed_is_not_replaced()
    {
        using var story = new OpenGroupStory(1, Uniform, founders: 4);
        story.Add(1, 2, 3, 4, 5);
        story.Run(2.5);

        Assert.Equal("", story.Await(() => story.GroupAt(N(1)).RemoveAsync(N(4))));

        story.ShouldWork(members: 3);
    }

    [Fact]
    public void The_members_write_their_view_again_when_the_register_has_lost_it()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 3, 4);
        story.Decommission(1);
        var keeper = story.Simulation.Node(OpenGroupStory.Keeper);
        keeper.Crash();
        keeper.Disk.Wipe();
        keeper.Restart();

        story.Restart(2);
        story.Run(15);

        story.ShouldWork(members: 3);
    }

    [Fact]
    public void A_candidate_that_restarts_with_a_lower_incarnation_is_taken_in()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 3);
        story.LeastIncarnation = DateTime.MaxValue.Ticks;
        story.Add(4);
        story.LeastIncarnation = 0;
        story.Restart(4);

        story.Decommission(1);

        Assert.Equal([N(2), N(3), N(4)], story.View!.Nodes);
    }

    [Fact, Gate]
    public void Candidates_found_the_group_again_when_all_members_are_dead()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 3, 4, 5, 6, 7);
        story.Crash(1, 2, 3);

        story.Decommission(1, 2, 3);

        story.ShouldWork(members: 3, hasBegunAgain: true);
    }

    [Fact]
    public void A_founder_that_has_never_run_is_replaced()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 4);

        story.Decommission(3);

        story.ShouldWork(members: 3);
    }

    [Fact, Gate]
    public void Without_a_candidate_the_group_shrinks_as_far_as_it_may()
    {
        using var story = new OpenGroupStory(1, Uniform, founders: 4);
        story.Add(1, 2, 3, 4);

        story.Decommission(4);
        story.Leave(3);

        story.ShouldWork(members: 3);
        Assert.Contains(story.Reasons, reason => reason.Contains("a majority of 2 members", StringComparison.Ordinal));
    }

    [Fact, Gate]
    public void A_group_of_one_moves_through_more_names_than_a_set_or_a_digest_holds()
    {
        using var story = new OpenGroupStory(1, Uniform, founders: 1);
        story.Add(1);

        for (var node = 1; node < 70; node++)
        {
            story.Add(node + 1);
            story.Decommission(node);
        }

        story.ShouldWork(members: 1);
        Assert.InRange(story.LastDigestLength, 1, 67);
    }

    [Fact, Gate]
    public void A_group_moves_in_a_cluster_of_seventy_nodes()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add([.. Enumerable.Range(1, 70)]);

        story.Decommission(2);

        story.ShouldWork(members: 3);
    }

    [Fact]
    public void A_node_that_is_no_member_knows_which_groups_have_a_node()
    {
        using var story = new OpenGroupStory(1, Uniform);
        story.Add(1, 2, 3, 4);

        Assert.Equal([new GroupId("news")], story.Await(() => story.MovesAt(N(4)).AgreedGroupsWithAsync(N(1))));
        Assert.Empty(story.Await(() => story.MovesAt(N(4)).AgreedGroupsWithAsync(N(4))));
        Assert.Equal([new GroupId("fixed")], story.MovesAt(N(4)).FixedGroupsWith(OpenGroupStory.Keeper).Select(group => group.Id));
        Assert.Empty(story.MovesAt(N(4)).FixedGroupsWith(N(1)));

        story.Simulation.Node(OpenGroupStory.Keeper).Crash();
        Assert.Throws<OperationFailedException>(() => story.Await(() => story.MovesAt(N(4)).AgreedGroupsWithAsync(N(4))));
    }

    private static ulong ReplaceTwice(int seed)
    {
        using var story = new OpenGroupStory(seed, Specs[seed % Specs.Length]);
        story.Add(1, 2, 3);
        story.Simulation.Network.Faults = new LinkFaults { Loss = 0.05, Duplicate = 0.02, Slow = 0.1 };

        foreach (var node in new[] { 1, 2, 3 })
        {
            story.Add(node + 3);
            story.Decommission(node);
        }

        story.Add(7, 8, 9, 10, 11);
        story.Decommission(4, 5, 6);

        story.ShouldWork(members: 3);
        Assert.Equal((13, 4), (story.View!.Number, story.MostMembers));
        return story.Simulation.TraceHash;
    }
}
