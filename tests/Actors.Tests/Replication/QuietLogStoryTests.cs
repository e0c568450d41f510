using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Swarms;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>A quiet group trims its log, as far as all its replicas have the entries.</summary>
public sealed class QuietLogStoryTests
{
    private const int Kept = 40_000;
    private const int ValueBytes = 5_000;
    private const int Puts = 40;

    [Theory, Gate]
    [MemberData(nameof(GroupLevelTests.Kinds), MemberType = typeof(GroupLevelTests))]
    public void Every_replica_trims_its_log_and_a_watch_still_resumes_after_a_restart(Protocol protocol, ViewAuthority authority)
    {
        using var story = Begun(s => s with { Protocol = protocol, Authority = authority });
        var before = story.Ended(story.Put(story.Primary, "first", "1")).Reply!.Value.Index;
        Fill(story);
        story.Simulation.RunFor(Seconds(5));
        AssertLogs(story, Kept / 2, Kept);

        RestartAll(story);
        var watch = story.Watch(story.Backup, after: before);
        story.Repeatedly(() => watch.Count == Puts);
    }

    [Theory, Gate]
    [MemberData(nameof(GroupLevelTests.Kinds), MemberType = typeof(GroupLevelTests))]
    public void All_replicas_keep_the_entries_for_a_node_that_is_away(Protocol protocol, ViewAuthority authority)
    {
        using var story = Begun(s => s with { Protocol = protocol, Authority = authority });
        var (away, offers) = (story.Backup, 0);
        story.Messages = message => offers += message is StateOffer ? 1 : 0;
        Fill(story);
        story.Simulation.RunFor(Seconds(5));
        story.Node(away).Crash();
        story.Repeatedly(() => !story.Status(story.Primary).Members.Contains(away));
        Fill(story);
        story.Simulation.RunFor(Seconds(10));
        Assert.All(story.Settings.InitialMembers.Except([away]), node => Assert.True(LogBytes(story, node) > Puts * ValueBytes));

        story.Node(away).Restart();
        story.Whole();
        story.Simulation.RunFor(Seconds(5));
        AssertLogs(story, Kept / 2, Kept);
        Assert.Equal(0, offers);
    }

    [Fact]
    public void With_majority_commits_the_others_trim_up_to_the_end_of_a_silent_member()
    {
        using var story = Begun(s => s with { Commit = CommitRule.Majority });
        var away = story.Backup;
        Fill(story);
        story.Simulation.RunFor(Seconds(0.3));
        story.Node(away).Crash();
        Fill(story);
        story.Simulation.RunFor(Seconds(10));
        Assert.All(
            story.Settings.InitialMembers.Except([away]),
            node => Assert.InRange(LogBytes(story, node) - (Puts * ValueBytes), Kept / 2, 2 * Kept));
    }

    [Fact]
    public void An_idle_group_trims_without_waking()
    {
        using var story = Begun();
        Fill(story);
        story.Simulation.RunFor(Seconds(1.5));
        AssertLogs(story, Puts * ValueBytes, int.MaxValue);
        var appends = 0;
        story.Messages = message => appends += message is Append ? 1 : 0;
        story.Simulation.RunFor(Seconds(5));
        AssertLogs(story, Kept / 2, Kept);
        Assert.Equal(0, appends);
    }

    [Fact, Gate]
    public void A_busy_group_keeps_its_log_and_a_trickle_of_writes_counts_as_quiet()
    {
        using var story = Begun();
        Fill(story, count: 60, pause: 0.1);
        AssertLogs(story, 60 * ValueBytes, int.MaxValue);
        Fill(story, count: 200, bytes: 1, pause: 0.02);
        AssertLogs(story, Kept / 2, 2 * Kept);
    }

    [Fact]
    public void A_long_log_that_ends_in_small_entries_is_trimmed_after_a_restart()
    {
        using var story = Begun(s => s with { QuietLogInterval = Seconds(10) });
        Fill(story);
        Fill(story, count: 260, bytes: 1);
        story.Simulation.RunFor(Seconds(1.5));
        story.Ended(story.Put(story.Primary, "last", "1"));     // its sync makes the state durable
        RestartAll(story);
        AssertLogs(story, Puts * ValueBytes, int.MaxValue);
        story.Simulation.RunFor(Seconds(21));
        AssertLogs(story, Kept / 2, Kept);
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public void The_swarm_trims_quiet_logs_between_its_faults(Protocol protocol)
    {
        var run = GroupSwarm.Run(630_160, new SwarmOptions { Protocol = protocol });
        Assert.Null(run.Failure);
        Assert.True(run.Sometimes["a quiet group trimmed its log"] > 0);
    }

    private static Story Begun(Func<GroupSettings, GroupSettings>? change = null)
    {
        change ??= settings => settings;
        return new Story(3, s => change(s with { QuietLogBytes = Kept, QuietLogInterval = Seconds(2) })).Begin();
    }

    private static void Fill(Story story, int count = Puts, int bytes = ValueBytes, double pause = 0)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, $"key{i}", new string('x', bytes))).Outcome);
            story.Simulation.RunFor(Seconds(pause));
        }
    }

    private static void RestartAll(Story story)
    {
        foreach (var node in story.Settings.InitialMembers)
        {
            story.Node(node).Crash();
            story.Node(node).Restart();
        }

        story.Whole();
    }

    private static void AssertLogs(Story story, int least, int most) =>
        Assert.All(story.Settings.InitialMembers, node => Assert.InRange(LogBytes(story, node), least, most));

    private static int LogBytes(Story story, NodeId node)
    {
        var keys = new GroupKeys(story.Settings.Id);
        return story.Node(node).Disk.Scan(Table.Log, keys.Entry(0), keys.Entry(long.MaxValue)).Sum(row => row.Value.Length);
    }
}
