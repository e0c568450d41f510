using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ReplicationTests;

/// <summary>A group changes its protocol while it runs.</summary>
public sealed class ChangeStoryTests
{
    private const int SweptSeeds = 100;

    private static readonly ModeChange ToChain = new(Protocol.Chain), Back = new(Protocol.PrimaryBackup);
    private static readonly NodeId D1 = new("d1");

    [Fact]
    public async Task Every_property_holds_on_all_seeds()
    {
        var sweep = await Sweeps.RunAsync(Swarm.Change, SweptSeeds);

        await sweep.ShouldCoverAllCasesAsync(SweptSeeds);
    }

    [Fact, Gate]
    public void Each_mode_changes_to_each_other_without_a_time_out_an_election_a_state_transfer_or_the_end_of_a_watch()
    {
        using var story = Begin();
        story.Simulation.Network.Faults = new LinkFaults { MinDelay = TimeSpan.FromMilliseconds(1), MaxDelay = TimeSpan.FromMilliseconds(1) };
        story.Messages = message => Assert.False(message is RequestVote or StateOffer);
        var (at, writes) = (story.Backup, 0);
        var watch = story.Watch(at);

        foreach (var mode in ChangeSwarm.Modes.SelectMany(from => ChangeSwarm.Modes.SelectMany(to => new[] { from, to })))
        {
            var changed = story.BeginChange(new ModeChange(mode.Protocol, mode.Commit, mode.Authority, mode.Reads));
            do
            {
                Assert.InRange(story.Ended(story.Increment(at, "count")).Took, TimeSpan.Zero, story.Settings.HeartbeatInterval);
                Assert.Equal($"{++writes}", story.Value(story.Get(at, "count")));
            }
            while (changed() is null);
            Assert.Equal("", changed());
            Assert.All(story.Statuses(at), status => Assert.Equal(mode, status.Mode));
        }

        story.Repeatedly(() => watch.Count == writes);
    }

    [Theory]
    [InlineData(Protocol.PrimaryBackup, Protocol.Chain)]
    [InlineData(Protocol.Chain, Protocol.PrimaryBackup)]
    public void The_stored_protocol_wins_after_a_restart_and_a_wiped_founder_learns_it(Protocol configured, Protocol stored)
    {
        using var story = Begin(s => s with { Protocol = configured });
        Assert.Equal("", story.Change(new ModeChange(stored)));

        var nodes = story.Settings.InitialMembers.Select(story.Node).ToList();
        nodes.ForEach(node => node.Crash());
        nodes[0].Disk.Wipe();
        nodes.ForEach(node => node.Restart());

        RequireWhole(story, stored);
    }

    [Theory]
    [InlineData(Protocol.PrimaryBackup, Protocol.Chain)]
    [InlineData(Protocol.Chain, Protocol.PrimaryBackup)]
    public void The_group_continues_with_the_members_of_its_last_view_and_a_node_that_was_away_joins_it(Protocol from, Protocol to)
    {
        using var story = Begin(s => s with { Protocol = from });
        var away = LeaveOut(story);

        Assert.Equal("", story.Change(new ModeChange(to)));

        Assert.DoesNotContain(away.Id, story.Status(story.Primary).Members);
        away.Restart();
        RequireWhole(story, to);
    }

    [Fact]
    public void A_change_is_given_up_when_a_member_dies_before_it_holds_the_entry_and_the_next_one_is_refused_at_once()
    {
        using var story = Begin(s => s with { Commit = CommitRule.Majority });
        story.Node(story.Backup).Crash();

        Assert.StartsWith("the change was given up", story.Change(ToChain), StringComparison.Ordinal);
        Assert.StartsWith("a change needs every member", story.Change(ToChain), StringComparison.Ordinal);

        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "v")).Outcome);
    }

    [Fact]
    public void A_closed_log_waits_for_the_directory_also_after_a_restart_and_answers_only_stale_reads()
    {
        using var story = Begin();
        var isClosed = false;
        story.Messages = message => isClosed |= message is Append { Entries: [.., { ClosesLog: true }] };
        story.BeginChange(ToChain);
        story.Simulation.RunUntil(() => isClosed, TimeSpan.FromSeconds(1));
        story.Node(D1).Crash();
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        foreach (var node in story.Settings.InitialMembers.Select(story.Node))
        {
            node.Crash();
            node.Restart();
        }

        Assert.NotEqual(Outcome.Ok, story.Ended(story.Put(story.Primary, "k", "v", timeout: TimeSpan.FromSeconds(3))).Outcome);
        Assert.Equal("1", story.Value(story.Get(story.Backup, "begin", ReadMode.Stale)));
        Assert.All(story.Statuses(story.Primary), status => Assert.Equal((ReplicaRole.Backup, "a change of the protocol waits for the directory's decision"), (status.Role, status.Condition)));
        Assert.Contains("the directory must decide", story.AcceptLoss(story.Backup, default), StringComparison.Ordinal);
        story.Node(D1).Restart();
        RequireWhole(story, Protocol.PrimaryBackup);
    }

    [Fact]
    public void While_the_directory_is_down_a_change_is_refused_and_closes_no_log()
    {
        using var story = Begin();
        story.Messages = message => Assert.False(message is Append { Entries: [.., { ClosesLog: true }] });
        story.Node(D1).Crash();

        Assert.StartsWith("the directory cannot decide now", story.Change(ToChain), StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_is_refused_without_a_directory_and_in_memory()
    {
        using (var story = new Story(3).Begin())
            Assert.Contains("set actors.directory.members", story.Change(ToChain), StringComparison.Ordinal);
        using (var story = Begin(s => s with { Durability = Durability.Memory, Commit = CommitRule.One, Reads = ReadGuard.Stale }))
            Assert.Contains("has durability = memory", story.Change(ToChain), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_is_refused_when_a_backup_is_configured_without_a_directory()
    {
        using var story = Begin();
        var statuses = story.Statuses(story.Primary).Select(status => status.Node == story.Backup ? status with { HasDirectory = false } : status).ToList();
        var group = new GroupHandle(story.Settings.Id, message => ((CollectStatus)message).Complete(statuses), _ => { });

        var refusal = await Assert.ThrowsAsync<Replication.Operations.OperationFailedException>(
            () => group.Operator.ChangeModeAsync(ToChain, TimeSpan.Zero, default));
        Assert.Contains($"{story.Backup} has none: set actors.directory.members", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_illegal_mode_is_refused_with_its_reason()
    {
        using var story = Begin(s => s with { LeaseDuration = TimeSpan.FromSeconds(1) });

        Assert.Contains("commit must be all with protocol = chain", story.Change(ToChain with { Commit = CommitRule.Majority }), StringComparison.Ordinal);
        Assert.Contains("authority must be directory", story.Change(ToChain with { Authority = ViewAuthority.Self }), StringComparison.Ordinal);
        Assert.Contains("reads = any needs protocol = chain", story.Change(new ModeChange(Reads: ReadGuard.Any)), StringComparison.Ordinal);
        Assert.Contains("lease-duration must be", story.Change(new ModeChange(Reads: ReadGuard.Lease)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Protocol.PrimaryBackup, Protocol.Chain)]
    [InlineData(Protocol.Chain, Protocol.PrimaryBackup)]
    public void A_member_that_was_given_up_before_a_change_puts_its_entries_aside_and_joins_after_it(Protocol from, Protocol to)
    {
        using var story = Begin(s => s with { Protocol = from, MinInView = 1 });
        var (survivor, lost) = GiveUpTheOthers(story, () => story.Ended(story.Put(story.Primary, "lost", "1")));

        Assert.Equal("", story.Change(new ModeChange(to), survivor));

        lost.ForEach(node => node.Restart());
        RequireWhole(story, to);
        Assert.Null(story.Value(story.Get(lost[0].Id, "lost", ReadMode.Stale)));
        Assert.Single(story.Status(lost[0].Id).Losses);
    }

    [Fact]
    public void Members_whose_change_was_given_up_with_them_leave_service()
    {
        using var story = Begin();
        var (survivor, lost) = GiveUpTheOthers(story, () => Assert.Equal("", story.Change(ToChain)));

        lost.ForEach(node => node.Restart());

        var failure = Assert.Throws<SimulationFailedException>(() => story.Simulation.RunFor(TimeSpan.FromSeconds(5)));
        Assert.Contains($"an operator let the group continue on {survivor} without its change", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_that_has_lost_a_change_learns_the_view_from_the_members_and_decides_the_next_change()
    {
        using var story = Begin(directoryNodes: 3);
        story.Node(D1).Crash();
        story.Repeatedly(() => story.Change(ToChain).Length == 0);
        story.Node(new NodeId("d2")).Crash();
        story.Node(new NodeId("d3")).Crash();
        story.Node(D1).Restart();

        story.GoOnWithDirectoryOf(D1);
        story.Simulation.RunFor(TimeSpan.FromSeconds(25));

        story.Repeatedly(() => story.Change(Back).Length == 0);
        RequireWhole(story, Protocol.PrimaryBackup);
    }

    private static Story Begin(Func<GroupSettings, GroupSettings>? settings = null, int directoryNodes = 1)
    {
        var story = new Story(3, settings, directoryNodes: directoryNodes, wiring: new SimGroupOptions { ChangesMode = true }).Begin();
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));       // the levels rise
        return story;
    }

    private static SimNode LeaveOut(Story story)
    {
        var away = story.Node(story.Backup);
        away.Crash();
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "without", "1")).Outcome);
        story.Simulation.RunFor(story.Settings.HeartbeatInterval);      // the view is committed after the write
        return away;
    }

    private static (NodeId Survivor, List<SimNode> Lost) GiveUpTheOthers(Story story, Action meanwhile)
    {
        var survivor = LeaveOut(story);
        meanwhile();
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        var lost = story.Settings.InitialMembers.Select(story.Node).Where(node => node != survivor).ToList();
        lost.ForEach(node => node.Crash());
        survivor.Restart();
        story.Simulation.RunFor(TimeSpan.FromSeconds(3));
        story.GoOnFrom(survivor.Id);
        story.Simulation.RunFor(TimeSpan.FromSeconds(2));
        return (survivor.Id, lost);
    }

    private static void RequireWhole(Story story, Protocol protocol)
    {
        story.Simulation.RunFor(TimeSpan.FromSeconds(3));
        story.Whole();
        Assert.All(story.Statuses(story.Primary), status => Assert.Equal(protocol, status.Mode!.Protocol));
        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(story.Primary, "begin")).Outcome);
        Assert.Equal("2", story.Value(story.Get(story.Backup, "begin")));
    }
}
