using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BroadcastTests;

/// <summary>Groups with <see cref="BroadcastSettings.AllNodes"/> in a simulated cluster.</summary>
public sealed class AllNodesTests
{
    private static readonly GroupId News = new("news");

    private static readonly Dictionary<string, BroadcastSpec> Specs = new()
    {
        ["fifo"] = new(),
        ["uniform"] = new(Reliability.UniformReliable, Ordering.Causal),
        ["log"] = new(Reliability.UniformReliable, Ordering.Total, orderedBy: Orderer.Log),
        ["total"] = new(Reliability.UniformReliable, Ordering.Total),
    };

    public static TheoryData<string> Kinds => ["fifo", "uniform", "log"];

    [Theory, MemberData(nameof(Kinds))]
    public void A_broadcast_at_the_very_start_waits_for_the_group_and_reaches_its_own_listener(string kind)
    {
        using var cluster = Create(SettingsOf(kind, nodes: 1));
        cluster.Add("n1");

        ShouldHearEachOther(cluster);
    }

    [Theory, Gate, MemberData(nameof(Kinds))]
    public void A_group_follows_its_cluster_from_one_node_to_seven_and_outlives_the_first_ones(string kind)
    {
        using var cluster = Create(SettingsOf(kind, nodes: 1)).Begin();
        for (var i = 2; i <= 7; i++)
        {
            cluster.Add($"n{i}");
            cluster.Wait(5);
            ShouldHearEachOther(cluster);
        }

        cluster.Settle();
        cluster.Retire("n1", "n2");
        cluster["n3"].Stop();
        cluster.Wait(10);
        cluster.Retire("n3");
        cluster.Wait(5);

        ShouldHearEachOther(cluster);
        var view = cluster.Await(GroupAt(cluster["n7"]).MembersAsync());
        Assert.Equal(["n4", "n5", "n6", "n7"], view.Members.Select(member => member.Node.Value));
    }

    [Theory, Gate, MemberData(nameof(Kinds))]
    public void A_node_that_is_down_holds_up_neither_a_restart_of_all_others_nor_new_nodes(string kind)
    {
        using var cluster = Create(SettingsOf(kind)).Begin();
        cluster.Wait(5);
        cluster.Running.ToList().ForEach(member => member.Stop());

        cluster["n1"].Start();
        cluster["n2"].Start();
        cluster.Add("n4");
        cluster.Add("n5");
        cluster.Wait(15);

        ShouldHearEachOther(cluster);
    }

    [Theory, Gate, MemberData(nameof(Kinds))]
    public void The_advice_of_a_refused_decommission_works_in_a_rolling_restart(string kind)
    {
        using var cluster = Create(SettingsOf(kind, allNodes: false)).Begin();
        cluster.Add("n4");
        cluster.Settle();
        var refusal = Assert.Throws<OperationFailedException>(() => cluster.Retire("n1"));
        Assert.Contains("roll out AllNodes = true in AddBroadcast", refusal.Message, StringComparison.Ordinal);

        RollOut(cluster, SettingsOf(kind));
        ShouldHearEachOther(cluster);
        cluster.Retire("n1");

        ShouldHearEachOther(cluster);
    }

    [Theory, Gate, MemberData(nameof(Kinds))]
    public void The_fixed_members_work_again_after_a_rollback(string kind)
    {
        using var cluster = Create(SettingsOf(kind)).Begin();
        cluster.Add("n4");
        cluster.Wait(10);

        RollOut(cluster, SettingsOf(kind, allNodes: false));

        Assert.StartsWith("n4 hears nothing", TroubleAt(cluster["n4"]), StringComparison.Ordinal);
        cluster["n4"].Stop();
        ShouldHearEachOther(cluster);
    }

    [Fact, Gate]
    public void A_member_with_a_log_reports_the_members_that_still_have_a_sequencer()
    {
        using var cluster = Create(SettingsOf("total", allNodes: false)).Begin();

        Restart(cluster, cluster["n3"], SettingsOf("total"));
        Assert.Contains("do not hear each other", TroubleAt(cluster["n3"]), StringComparison.Ordinal);
        RollOut(cluster, SettingsOf("total"));

        ShouldHearEachOther(cluster);
        Assert.All(cluster.Running, member => Assert.Null(TroubleAt(member)));
    }

    [Fact, Gate]
    public void A_node_that_sends_during_its_decommission_loses_no_delivered_message_and_is_then_refused()
    {
        using var cluster = Create(SettingsOf("fifo")).Begin();
        var leaving = cluster.Add("n4");
        cluster.Settle();
        cluster.Wait(5);
        List<BroadcastResult> results = [];
        leaving.Node.Jobs.Repeat("send", TimeSpan.FromMilliseconds(5), _ => SendAsync());
        cluster.Simulation.Network.Drops = (_, message) => message is Data { Again: false };       // so that each one comes late

        cluster.Retire("n4");

        Assert.Equal([BroadcastResult.Delivered, BroadcastResult.NotAMember], results.Distinct());
        var delivered = results.Count(result => result is BroadcastResult.Delivered);
        Assert.Equal(delivered, cluster.Await(HearAsync(GroupAt(cluster["n1"]), delivered, BroadcastCursor.Start))[^1].Sequence);

        async Task SendAsync() =>
            results.Add((await GroupAt(leaving).TryBroadcastAsync(new byte[1]).ConfigureAwait(false)).Result);
    }

    [Fact, Gate]
    public void A_new_node_takes_the_state_of_the_others()
    {
        List<ListState> states = [];
        using var cluster = Create(SettingsOf("fifo"));
        cluster.Settings = cluster.Settings with { Broadcast = cluster.Settings.Broadcast! with { State = NewState } };
        cluster.Begin().Wait(5);
        ShouldHearEachOther(cluster);
        cluster.Wait(20);

        cluster.Add("n4");
        cluster.Wait(10);

        Assert.Equal([3, 3, 3, 3], states.Select(state => state.Messages.Count));

        ListState NewState()
        {
            states.Add(new ListState(cluster.Simulation));
            return states[^1];
        }
    }

    [Fact]
    public void A_node_that_cannot_join_says_so_and_its_broadcasts_end()
    {
        using var cluster = Create(SettingsOf("fifo"));
        var alone = cluster.Add("n1");

        var (result, _) = cluster.Await(GroupAt(alone).TryBroadcastAsync(new byte[1]));

        Assert.Equal(BroadcastResult.NotAMember, result);
        Assert.StartsWith("n1 hears nothing of broadcast group 'news' until it has joined", TroubleAt(alone), StringComparison.Ordinal);
    }

    private static SimSettings SettingsOf(string kind, int nodes = 3, bool allNodes = true)
    {
        var group = new BroadcastSettings { Id = News, Members = SimSettings.Names(nodes), Spec = Specs[kind], AllNodes = allNodes };
        return SimSettings.Of(nodes) with { Broadcast = group.Validated() };
    }

    private static SimCluster Create(SimSettings settings)
    {
        var cluster = new SimCluster(seed: 1, settings);
        cluster.Started += (member, _) => member.Node.StartBroadcast([member.Settings.Broadcast!]);
        return cluster;
    }

    private static void RollOut(SimCluster cluster, SimSettings settings) =>
        cluster.Running.ToList().ForEach(member => Restart(cluster, member, settings));

    private static void Restart(SimCluster cluster, SimMember member, SimSettings settings)
    {
        member.Stop();
        member.Settings = settings;
        member.Start();
        cluster.Wait(15);
    }

    private static IBroadcastGroup GroupAt(SimMember member) => member.Node.Broadcast!.Group(News);

    private static string? TroubleAt(SimMember member) => ((BroadcastHandle)member.Node.Broadcast!).TroubleOf(News);

    /// <summary>Each running node listens, and then broadcasts one message.</summary>
    private static void ShouldHearEachOther(SimCluster cluster)
    {
        var groups = cluster.Running.Select(GroupAt).ToList();
        var listeners = groups.ConvertAll(group => HearAsync(group, groups.Count));

        var sent = cluster.Await(Task.WhenAll(groups.Select(group => group.TryBroadcastAsync(new byte[1]))));

        Assert.All(sent, each => Assert.Equal(BroadcastResult.Delivered, each.Result));
        var heard = cluster.Await(Task.WhenAll(listeners));
        Assert.All(heard, ids => Assert.Equal(sent.Select(each => each.Id).Order(), ids.Order()));
        if (groups[0].Settings.Spec.IsTotal)
            Assert.All(heard, ids => Assert.Equal(heard[0], ids));
    }

    private static async Task<List<MessageId>> HearAsync(IBroadcastGroup group, int count, BroadcastCursor? after = null)
    {
        List<MessageId> heard = [];
        await foreach (var item in group.SubscribeAsync(after).ConfigureAwait(false))
        {
            heard.Add(item.Id);
            if (heard.Count == count)
                break;
        }

        return heard;
    }
}
