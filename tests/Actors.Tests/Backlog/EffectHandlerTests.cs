using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

public sealed class EffectHandlerTests : EffectStory
{
    [Theory, Gate]
    [InlineData("ann")]
    [InlineData("near")]
    [InlineData("chain")]
    public void Effects_keep_their_order_and_their_results_are_applied(string diary)
    {
        BeginWithHandlers();
        Do(diary, "call order-1 2 note a");
        Do(diary, "call order-2 0 note b");
        Do(diary, "emit c");

        Assert.Equal("a b", Notes(diary, after: 3));
        Assert.Equal("2 note a, 0 note b, c", Called);
        Assert.Equal(["order-1", "order-2", null], Calls.Select(call => call.Offer.Key));
        Assert.Equal(3, Calls.DistinctBy(call => call.Offer.Id).Count());
        Assert.Null(Leader(Cluster.GroupOf(diary is "ann" ? "diaries" : diary, diary).Value).Backlog);
    }

    [Fact, Gate]
    public void Shard_keys_run_side_by_side_up_to_the_limit_of_a_node()
    {
        Handler = new() { MaxConcurrency = 5 };
        BeginWithHandlers();
        Lead("diaries.s1", "n1");
        Lead("diaries.s2", "n1");
        for (var key = 0; key < 23; key++)
            Do($"k{key}", "emit 10");

        Cluster.Wait(55);

        Assert.Equal(23, Calls.Count);
        Assert.Equal(5, Calls.Max(call => Calls.Count(other => RunsAtStartOf(call, other))));

        static bool RunsAtStartOf(Call call, Call other) => other.Node == call.Node && (call.At - other.At).TotalSeconds is >= 0 and < 10;
    }

    [Fact, Gate]
    public void A_failing_effect_pauses_ever_longer_and_blocks_only_its_own_key()
    {
        Failing.Add("bad");
        BeginWithHandlers();
        Do("ann", "call order-1 bad");
        Do("ann", "emit later");
        Do("bob", "emit other");
        Cluster.Wait(40);

        var attempts = Calls.FindAll(call => call.Text is "bad");
        Assert.Equal([1, 2, 4, 8, 16], attempts.Zip(attempts.Skip(1), (a, b) => Math.Round((b.At - a.At).TotalSeconds)));
        Assert.Single(attempts.DistinctBy(call => call.Offer.Id));
        Assert.Equal(["other"], Calls.Except(attempts).Select(call => call.Text));
        Assert.True(Leader(Cluster.GroupOf("diaries", "ann").Value).Backlog is { Effects: 1, FailingEffects: 1 });
        var item = Assert.Single(Cluster.Await(Admin.ListBacklogAsync("diaries", BacklogList.Effects)));
        Assert.Equal(
            "'ann': effect 'order-1' has failed, attempts 6, 1 behind it, error: IOException: the card is declined, payload '\"bad\"'",
            item.Text);

        Do("ann", "send bob look");
        Cluster.Wait(0.5);
        var shown = Cluster.Await(new TypedGroup<string, string>(GroupOf("ann")).Inspect().ListWaitingAsync());
        Assert.Equal(BacklogList.Effects, Assert.Single(shown.Items).List);

        Assert.Equal(1, Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Effects)));
        Cluster.Wait(1);
        Assert.Equal(7, Calls.Count(call => call.Text is "bad"));
        Failing.Add("later");
        Assert.Equal(1, Cluster.Await(Admin.DropBacklogAsync("diaries", BacklogList.Effects, item.Id)));
        Cluster.Wait(0.5);
        Assert.Equal("later", Calls[^1].Text);
        Assert.Equal(0, Cluster.Await(Admin.DropBacklogAsync("diaries", BacklogList.Effects, item.Id)));
    }

    [Fact, Gate]
    public void Effects_without_a_handler_show_in_the_backlog_and_can_be_dropped()
    {
        Handler = null;
        BeginWithHandlers();
        Do("ann", "times 3 emit a");
        Cluster.Wait(30);

        Assert.Equal(
            ["'ann': effect waits for a handler, attempts 0, 2 behind it, payload '\"a\"'"], Items("diaries", BacklogList.Effects));
        Assert.True(Leader(Cluster.GroupOf("diaries", "ann").Value).Backlog is { Effects: 1, Age.TotalSeconds: > 29 and < 35 });
        Assert.Equal(1, Cluster.Await(Admin.DropBacklogAsync("diaries", BacklogList.Effects)));
        Assert.Empty(Items("diaries", BacklogList.Effects));
    }

    [Fact, Gate]
    public void A_call_of_minutes_continues_through_a_new_leader_and_two_splits()
    {
        BeginWithHandlers();
        string[] diaries = [.. Enumerable.Range(0, 12).Select(i => $"k{i}")];
        Lead("diaries.s1", "n1");
        Assert.All(diaries, diary => Do(diary, "call order 180 note paid"));
        Cluster.Wait(20);

        Lead("diaries.s1", Leader("diaries.s1").Members.First(node => node.Value is not "n1").Value);
        foreach (var shard in (string[])["diaries.s1", "diaries.s2"])
            Cluster.Await(Admin.SplitAsync(new GroupId(shard)));
        Cluster.Wait(180);

        Assert.Contains(diaries, diary => Cluster.GroupOf("diaries", diary).Value is "diaries.s3" or "diaries.s4");
        Assert.All(diaries, diary => Assert.Equal("paid", Notes(diary, after: 0)));
        Assert.Equal(diaries.Length, Calls.Count);
        Assert.All(Calls, call => Assert.Null(call.CancelledAt));
    }

    [Fact, Gate]
    public void A_call_that_is_cut_off_is_cancelled_before_another_node_begins_it_and_its_result_counts_once()
    {
        BeginWithHandlers();
        Lead("near", "n2");
        Do("near", "call order 30 note paid");
        Cluster.Wait(1);

        var cut = Cluster.Simulation.Network.Isolate(new NodeId("n2"));
        Cluster.Wait(25);
        cut.End();

        Assert.Equal("paid", Notes("near", after: 60));
        Assert.True(Calls is [{ Node: "n2" }, { Node: not "n2", Offer.Attempts: 1 }], string.Join('\n', Calls));
        Assert.True(Calls[0].CancelledAt < Calls[1].At);
        Assert.Equal(Calls[0].Offer.Id, Calls[1].Offer.Id);
    }

    [Fact, Gate]
    public void A_call_is_cancelled_at_its_time_limit_and_its_late_result_is_ignored()
    {
        Handler = new() { CallTimeout = TimeSpan.FromSeconds(20) };
        BeginWithHandlers();
        Do("near", "call order 25 note late");

        Assert.Equal("", Notes("near", after: 30));
        Assert.Equal(2, Calls.Count);
        Assert.Equal(TimeSpan.FromSeconds(20), Calls[0].CancelledAt - Calls[0].At);
        Assert.Contains(
            "runs, attempts 2, 0 behind it, error: TimeoutException: the call took over 20 s", Items("near", BacklogList.Effects)[0]);
    }

    [Fact]
    public void A_refused_result_is_parked_and_its_effect_is_not_repeated()
    {
        BeginWithHandlers();
        Do("ann", "close");
        Do("ann", "call order 0 note paid");
        Do("ann", "emit next");
        Cluster.Wait(5);
        Assert.Matches("^'ann': timer 'result of effect .*: closed$", Assert.Single(Items("diaries", BacklogList.Parked)));

        Do("ann", "open");
        Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Parked));

        Assert.Equal(("paid", "0 note paid, next"), (Notes("ann"), Called));
    }

    [Theory, Gate]
    [InlineData(true, "paid next", 2)]
    [InlineData(false, "next", 1)]
    public void An_effect_whose_result_cannot_be_stored_is_parked_until_an_operator_runs_or_drops_it(bool runs, string notes, int calls)
    {
        Oversized.Add("0 note paid");
        BeginWithHandlers();
        Do("ann", "call order 0 note paid");
        Do("ann", "call other 0 note next");
        Cluster.Wait(30);
        RestartAll();
        Assert.Equal(0, Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Effects)));
        Assert.StartsWith(
            "'ann': effect 'order' was carried out, attempts 1, 1 behind it, error: the result has 32001 bytes; the limit is 32000",
            Assert.Single(Items("diaries", BacklogList.Parked)));
        Assert.True(Leader(Cluster.GroupOf("diaries", "ann").Value).Backlog is { Parked: 1, Effects: 0 });

        Oversized.Clear();
        Cluster.Await(runs ? Admin.RunBacklogAsync("diaries", BacklogList.Parked) : Admin.DropBacklogAsync("diaries", BacklogList.Parked));

        Assert.Equal(notes, Notes("ann", after: 5));
        Assert.Equal(calls, Calls.Count(call => call.Offer.Id == Calls[0].Offer.Id));
    }

    [Fact, Gate]
    public void Before_the_level_an_effect_whose_result_cannot_be_stored_waits_among_the_failed_ones()
    {
        Oversized.Add("0 note paid");
        BeginWithHandlers(AtLevel(GroupLevel.ParkedEffects - 1, Diaries()));
        Do("ann", "call order 0 note paid");
        Cluster.Wait(60);

        Assert.Single(Calls);
        Assert.Contains("error: the result has 32001 bytes", Assert.Single(Items("diaries", BacklogList.Effects)));
    }

    [Fact, Gate]
    public void An_effect_of_a_deleted_shard_key_is_not_parked_for_its_result()
    {
        Oversized.Add("5 note paid");
        BeginWithHandlers();
        Do("ann", "call order 5 note paid");
        Cluster.Await(new TypedKeyspace<string, string>(Cluster["n1"].Node.Replication.Keyspace("diaries")).DeleteAsync("ann"));
        Cluster.Wait(30);

        Assert.Single(Calls);
        Assert.Null(Leader(Cluster.GroupOf("diaries", "ann").Value).Backlog);
    }

    [Fact, Gate]
    public void A_result_above_the_level_waits_for_the_upgrade_without_a_second_call_and_takes_no_room()
    {
        Handler = new() { MaxConcurrency = 1 };
        BeginWithHandlers();
        Do("ann", "call order 0 note new");
        Do("ann", "emit next");
        Cluster.Wait(60);
        Assert.Matches("timer 'result of effect .*does not know the command", Assert.Single(Items("diaries", BacklogList.Timers)));

        foreach (var member in Cluster.Members)
            member.Settings = member.Settings.WithMachine(() => new Diary(level: 2));
        RestartAll();

        Assert.Equal(("new", "0 note new, next"), (Notes("ann", after: 5), Called));
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restored_effect_keeps_its_id_and_a_new_one_gets_another(bool isWhole)
    {
        BeginWithHandlers();
        Do("ann", "call order-1 60 note first");
        Cluster.Await(BackUp());
        Do("ann", "call order-2 0 note second");
        Assert.Equal("first second", Notes("ann", after: 70));

        BeginWithHandlers();
        Cluster.Await(Restore(isWhole ? null : OnlyDiaries));
        Do("ann", "call order-2 0 note second");
        if (!isWhole)
        {
            Assert.Equal("", Notes("ann", after: 90));
            Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Paused));
        }

        Assert.Equal("first second", Notes("ann", after: 90));
        Assert.Equal(["order-1", "order-2", "order-1", "order-2"], Calls.Select(call => call.Offer.Key));
        Assert.Equal(Calls[0].Offer.Id, Calls[2].Offer.Id);
        Assert.Equal(3, Calls.DistinctBy(call => call.Offer.Id).Count());
    }

    [Fact, Gate]
    public void After_an_upgrade_the_old_effects_of_a_group_run_and_those_of_a_keyspace_wait_for_the_operator()
    {
        var level = GroupLevel.Backups;
        BeginWithHandlers(Diaries() with { Parts = parts => AtLevel(level, Diaries()).Parts(parts) });
        Assert.Equal(Outcome.Overloaded, Assert.Throws<OperationFailedException>(() => Do("ann", "call order a")).Outcome);
        for (var key = 0; key < 500; key++)
            Do($"k{key}", "emit old");
        Do("near", "emit group");
        Cluster.Wait(5);
        Assert.Empty(Calls);

        level = GroupLevel.Newest;
        RestartAll();
        Do("k0", "emit new");
        Cluster.Wait(5);
        Assert.Equal("group", Called);
        var paused = Cluster.Await(Admin.ListBacklogAsync("diaries", BacklogList.Paused, limit: 1_000));
        Assert.Equal(500, paused.Count);

        var first = paused.Single(item => item.Text is "'k0': 1 effects from before the upgrade");
        Cluster.Await(Admin.DropBacklogAsync("diaries", BacklogList.Paused, first.Id));
        Assert.Equal(499, Cluster.Await(Admin.RunBacklogAsync("diaries", BacklogList.Paused)));
        Cluster.Wait(5);
        Assert.Equal([("group", 1), ("new", 1), ("old", 499)], Calls.CountBy(call => call.Text).Select(each => (each.Key, each.Value)));
        Assert.Equal(Calls.Count, Calls.DistinctBy(call => call.Offer.Id).Count());
    }

    [Fact]
    public void An_effect_that_an_actor_has_claimed_goes_to_the_handler_with_the_next_level()
    {
        var level = GroupLevel.OnlyHandlers - 1;
        BeginWithClaimOfActor(Diaries() with { Parts = parts => AtLevel(level, Diaries()).Parts(parts) });

        level = GroupLevel.Newest;
        RestartAll();

        Assert.Equal([("claimed", 1), ("behind", 0)], Calls.Select(call => (call.Text, call.Offer.Attempts)));
    }

    [Fact, Gate]
    public void Before_that_level_an_operator_gives_it_to_the_handler()
    {
        BeginWithClaimOfActor(AtLevel(GroupLevel.OnlyHandlers - 1, Diaries()));
        var item = Assert.Single(Cluster.Await(Admin.ListBacklogAsync("near", BacklogList.Effects)));
        Assert.StartsWith("effect belongs to an actor", item.Text);

        Assert.Equal(1, Cluster.Await(Admin.RunBacklogAsync("near", BacklogList.Effects, item.Id)));
        Cluster.Wait(1);

        Assert.Equal("claimed, behind", Called);
    }

    [Fact]
    public void From_that_level_on_an_actor_gets_no_effect()
    {
        Handler = null;
        BeginWithHandlers();
        Do("near", "emit waiting");

        Assert.Null(Cluster.Await(GroupOf("near").ClaimAsync(new EffectAttempt(1, 0))));
    }

    private void BeginWithClaimOfActor(SimSettings settings)
    {
        Handler = null;
        BeginWithHandlers(settings);
        Do("near", "emit claimed");
        Do("near", "emit behind");
        Assert.Equal("claimed", Cluster.Await(GroupOf("near").ClaimAsync(new EffectAttempt(1, 0))));
        Handler = new();
        RestartAll();
        Assert.Empty(Calls);
    }
}
