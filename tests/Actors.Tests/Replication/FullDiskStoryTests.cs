using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ReplicationTests;

public sealed class FullDiskStoryTests
{
    private static readonly string Value = new('x', 32_000);

    public static TheoryData<string> Modes => ["all", "majority", "chain", "directed"];

    [Fact]
    public async Task No_disk_overflows_and_the_group_makes_progress_on_all_seeds() => await Sweeps.RunAsync(Swarm.FullDisks, 12);

    [Theory, Gate, MemberData(nameof(Modes))]
    public void Full_disks_refuse_data_survive_a_restart_and_take_data_again_after_deletions(string mode)
    {
        using var story = Begin(mode);
        var nodes = story.Settings.InitialMembers;
        LeaveFree(story, 1.6, nodes);
        var written = Fill(story);
        Assert.InRange(written, 20, 50);
        var leader = story.Status(story.Primary);
        Assert.Equal((true, ""), (leader.HasAny(ReplicaCondition.RefusesData), leader.Condition));

        foreach (var node in nodes)
        {
            story.Node(node).Crash();
            story.Simulation.RunFor(TimeSpan.FromSeconds(4));
            story.Node(node).RestartIfDown();
            story.Whole();
        }

        Assert.Equal(Value, story.Value(story.Get(story.Backup, "k0")));
        Assert.Null(story.Value(story.Get(story.Backup, $"k{written}")));
        for (var i = 0; i < written; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Delete(story.Backup, $"k{i}")).Outcome);
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Backup, "again", Value)).Outcome);
    }

    [Theory, Gate, MemberData(nameof(Modes))]
    public void One_full_node_of_three_fails_no_write_and_returns_when_it_has_space(string mode)
    {
        for (var place = 0; place < 3; place++)
        {
            using var story = Begin(mode);
            var small = story.Settings.InitialMembers[place];
            LeaveFree(story, 0.8, small);

            Assert.Equal(80, Fill(story));
            var status = story.Status(small);
            Assert.True(status.HasAny(ReplicaCondition.DiskFull));
            Assert.InRange(status.Space!.Value.Free, SimVolume.Reserve / 4, SimVolume.Reserve);

            LeaveFree(story, 10, small);
            story.Whole();
            story.Repeatedly(() => story.Status(small).CommitIndex == story.Status(story.Primary).CommitIndex);
        }
    }

    [Theory, Gate, MemberData(nameof(Modes))]
    public void Rare_writes_do_not_use_up_the_reserve_of_a_node_that_was_left_out(string mode)
    {
        using var story = Begin(mode);
        var small = story.Backup;
        LeaveFree(story, 0.4, small);
        story.Ended(story.Put(story.Primary, "first", "v"));
        story.Simulation.RunFor(TimeSpan.FromSeconds(65));

        var second = story.Ended(story.Put(story.Primary, "second", "v")).Reply!.Value.EnsureSuccess();

        Assert.True(story.Status(small).LastIndex < second.Index);
    }

    [Theory, Gate]
    [InlineData("chain", 3)]
    [InlineData("chain", 5)]
    [InlineData("directed", 3)]
    [InlineData("directed", 5)]
    public void Nodes_without_space_for_the_state_do_not_keep_a_missing_member_from_returning(string mode, int nodes)
    {
        using var story = Begin(mode, nodes);
        var (head, healthy) = (story.Primary, story.Backup);
        LeaveFree(story, 0.4, story.Backups.Skip(1).Take(nodes / 2).ToList());
        Assert.Equal(80, Fill(story));

        // Each missing node asks the directory at fixed intervals to let it in. So the test restarts the healthy one at several times.
        for (var moment = 0; moment < 6; moment++)
        {
            story.Node(healthy).Crash();
            story.Simulation.RunFor(TimeSpan.FromMilliseconds(4_000 + (70 * moment)));
            Assert.DoesNotContain(healthy, story.Status(head).Members);
            story.Node(healthy).RestartIfDown();
            story.Simulation.RunFor(TimeSpan.FromSeconds(3));
            Assert.Contains(healthy, story.Status(head).Members);
        }

        Assert.Equal(Outcome.Ok, story.Ended(story.Put(head, "again", Value)).Outcome);
    }

    [Fact, Gate]
    public void A_member_that_fetches_the_state_does_not_stand_in_for_a_full_one()
    {
        using var story = Begin("majority", transferRate: 128 << 10);
        var (leader, behind, small) = (story.Primary, story.Backups[0], story.Backups[1]);
        story.Node(behind).Crash();
        var random = new Random(1);
        for (var i = 0; i < 80; i++)
            story.Ended(story.Put(leader, $"k{i}", random.GetHexString(Value.Length)));
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));
        story.Node(behind).RestartIfDown();
        LeaveFree(story, 0.4, small);

        Assert.True(story.Ended(story.Put(leader, "more", Value)).Reply!.Value.IsDiskFull);
        Assert.Equal(Outcome.Ok, story.Ended(story.Delete(leader, "begin")).Outcome);

        story.Repeatedly(() => story.Status(behind).CommitIndex == story.Status(leader).CommitIndex);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(leader, "more", Value)).Outcome);
    }

    [Theory, MemberData(nameof(Modes))]
    public void A_leader_with_space_refuses_data_when_both_others_have_none(string mode)
    {
        using var story = Begin(mode);
        LeaveFree(story, 0.4, story.Backups);

        var refusal = story.Ended(story.Put(story.Primary, "k", "v")).Reply!.Value;

        var full = string.Join(", ", story.Backups);
        Assert.Equal($"no disk space for more data on {full}: delete data, or enlarge the volumes", refusal.Error);
        Assert.Equal(Outcome.Ok, story.Ended(story.Delete(story.Primary, "begin")).Outcome);
        Assert.Equal(3, story.Status(story.Primary).Members.Count);
    }

    [Theory, MemberData(nameof(Modes))]
    public void A_token_that_was_applied_gets_its_first_reply_from_a_full_group(string mode)
    {
        using var story = Begin(mode);
        var first = story.Ended(story.Increment(story.Primary, "count", "once")).Reply!.Value;
        LeaveFree(story, 0.9, story.Settings.InitialMembers);

        var again = story.Ended(story.Increment(story.Backup, "count", "once")).Reply!.Value;

        Assert.Equal((Outcome.Ok, first.Index), (again.Outcome, again.Index));
        Assert.True(story.Ended(story.Increment(story.Backup, "count", "new")).Reply!.Value.IsDiskFull);
    }

    [Theory, MemberData(nameof(Modes))]
    public void A_leader_that_cannot_confirm_its_epoch_refuses_no_token(string mode)
    {
        using var story = Begin(mode);
        var leader = story.Primary;
        story.Ended(story.Put(leader, "session", "1"));
        LeaveFree(story, 0.9, story.Settings.InitialMembers);
        foreach (var node in story.Backups)
            story.Node(node).Crash();

        var (plain, withToken) = (story.Increment(leader, "count"), story.Increment(leader, "count", "once"));

        Assert.True(story.Ended(plain).Reply!.Value.IsDiskFull);
        Assert.Equal(Outcome.Unknown, story.Ended(withToken).Outcome);
    }

    [Fact]
    public void A_token_that_waits_in_the_log_is_not_refused()
    {
        using var story = Begin("all");
        var other = story.Backups[1];
        story.Ended(story.Put(other, "session", "1"));
        LeaveFree(story, 0.9, story.Backup);
        story.Node(story.Backup).Disk.Stall(TimeSpan.FromMilliseconds(200));
        var first = story.Increment(story.Primary, "count", "once");
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(50));
        SimVolume.LeaveFree(story.Simulation, story.Node(story.Primary), 0.9);

        Assert.True(story.Ended(story.Increment(other, "count", "new")).Reply!.Value.IsDiskFull);
        var again = story.Increment(other, "count", "once");
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(50));

        Assert.False(first.HasCome);
        Assert.Equal(Outcome.Ok, story.Ended(again).Outcome);
        Assert.Equal("1", story.Value(story.Get(story.Primary, "count")));
    }

    private static Story Begin(string mode, int nodes = 3, long transferRate = 24 << 20) => new Story(nodes, settings => settings with
    {
        Protocol = mode is "chain" ? Protocol.Chain : Protocol.PrimaryBackup,
        Commit = mode is "majority" ? CommitRule.Majority : CommitRule.All,
        Authority = mode is "chain" or "directed" ? ViewAuthority.Directory : ViewAuthority.Self,
        MinInView = Quorum.Majority(nodes),
        LogLimitBytes = 160_000,
        EventsKept = 1,
        TransferBytesPerSecond = transferRate,
    }).Begin();

    private static void LeaveFree(Story story, double reserves, params IReadOnlyList<NodeId> nodes)
    {
        foreach (var node in nodes)
            SimVolume.LeaveFree(story.Simulation, story.Node(node), reserves);
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));
    }

    /// <summary>Returns how many of 80 writes are answered before the disks are full.</summary>
    private static int Fill(Story story)
    {
        for (var i = 0; i < 80; i++)
        {
            var reply = story.Ended(story.Put(story.Settings.InitialMembers[i % 3], $"k{i}", Value)).Reply!.Value;
            if (reply.IsDiskFull)
                return i;
            reply.EnsureSuccess();
            story.Simulation.RunFor(TimeSpan.FromMilliseconds(50));
        }

        return 80;
    }
}
