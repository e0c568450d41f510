using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Storage;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>After a purge, no row of a replica's store has an overwritten value.</summary>
public sealed class PurgeStoryTests
{
    private const string Secret = "street-and-birthday";

    [Theory, Gate]
    [MemberData(nameof(GroupLevelTests.Kinds), MemberType = typeof(GroupLevelTests))]
    public void A_member_that_was_away_purges_when_it_is_back(Protocol protocol, ViewAuthority authority)
    {
        using var story = Begun(s => s with { Protocol = protocol, Authority = authority });
        var (away, at) = (story.Backup, story.Primary);
        Assert.All(story.Settings.InitialMembers, node => Assert.True(HasSecret(story, node)));
        story.Node(away).Crash();
        story.Repeatedly(() => !story.Status(at).Members.Contains(away));
        var index = Purge(story, at);
        story.Repeatedly(() => story.Statuses(at).All(status => status.Purge!.Index == index));
        Assert.Equal([away], story.Settings.InitialMembers.Where(node => HasSecret(story, node)));

        story.Node(away).Restart();
        story.Repeatedly(() => story.Status(away).Purge!.Index == index);
        Assert.False(HasSecret(story, away));
        Assert.Equal("new", story.Value(story.Get(away, "customer", ReadMode.Stale)));
    }

    [Fact]
    public void A_purge_is_completed_after_a_crash_of_all_nodes()
    {
        using var story = Begun();
        var index = Purge(story, story.Primary);
        foreach (var node in story.Settings.InitialMembers)
        {
            story.Node(node).Crash();
            story.Node(node).Restart();
        }

        story.Repeatedly(() => story.Settings.InitialMembers.All(node => story.Status(node).Purge!.Index == index));
        Assert.DoesNotContain(story.Settings.InitialMembers, node => HasSecret(story, node));
    }

    [Fact]
    public void In_a_paced_purge_each_member_waits_for_its_turn_also_after_a_restart()
    {
        using var story = Begun();
        var reply = story.Ended(story.Operate(story.Primary, Operation.PacedPurge(default))).Reply!.Value;
        var index = PurgeStep.Decode(reply.Payload).Point!.Value.Index;
        var restarted = story.Backup;
        story.Simulation.RunFor(Seconds(2));
        story.Node(restarted).Crash();
        story.Node(restarted).Restart();

        List<NodeId> waiting = [.. story.Settings.InitialMembers];
        foreach (var node in story.Settings.InitialMembers)
        {
            story.Simulation.RunFor(Seconds(5));
            Assert.Equal(waiting, story.Settings.InitialMembers.Where(member => story.Status(member).Purge!.Index == 0));
            story.Ended(story.Operate(story.Primary, Operation.PurgeTurn(node.Value)));
            story.Repeatedly(() => story.Status(node).Purge!.Index == index);
            Assert.False(HasSecret(story, node));
            waiting.Remove(node);
        }
    }

    [Fact]
    public void A_watch_continues_through_a_purge_and_cannot_resume_from_before_it()
    {
        using var story = Begun();
        var running = story.Watch(story.Backup);
        var index = Purge(story, story.Primary);
        story.Repeatedly(() => story.Status(story.Backup).Purge!.Index == index);
        var late = story.Watch(story.Backup, after: 0);
        var put = story.Ended(story.Put(story.Primary, "next", "1"));
        story.Repeatedly(() => running.Count > 0);

        Assert.True(running.TryRead(out var change) && change.Index == put.Reply!.Value.Index);
        Assert.IsType<CompactedException>(late.Completion.Exception?.InnerException);
    }

    [Fact]
    public void A_purge_needs_no_state_transfer_to_members_that_keep_up()
    {
        using var story = Begun(s => s with { Commit = CommitRule.Majority });
        var offers = 0;
        story.Messages = message => offers += message is StateOffer ? 1 : 0;
        story.Node(story.Backup).Disk.Stall(TimeSpan.FromMilliseconds(900));
        var index = Purge(story, story.Primary);
        story.Repeatedly(() => story.Statuses(story.Primary).Count(status => status.Purge!.Index == index) == 3);
        Assert.Equal(0, offers);
    }

    [Fact]
    public void Below_its_level_a_purge_gets_the_refusal_that_older_programs_store()
    {
        using var story = new Story(3, levelKnown: _ => GroupLevel.Modes).Begin();
        story.Simulation.RunFor(Seconds(1));
        var reply = Ask(story, story.Primary);
        Assert.Equal((Outcome.Failed, "the state machine failed: MalformedException"), (reply.Outcome, reply.Error));
    }

    [Fact]
    public void A_purge_keeps_the_replies_to_the_chunks_of_an_interrupted_restore()
    {
        for (var next = 0L; next < 300; next++)
        {
            var reply = new Applied(Outcome.Ok, BitConverter.GetBytes(next), 1, "");
            Assert.Equal(next, Operation.ReadNumber(((IQuotesData)new KeyValueMachine()).WithoutData(reply).Payload));
        }
    }

    private static Story Begun(Func<GroupSettings, GroupSettings>? change = null)
    {
        var story = new Story(3, change).Begin();
        story.Ended(story.Put(story.Primary, "customer", Secret));
        story.Simulation.RunFor(Seconds(1));
        story.Ended(story.Put(story.Primary, "customer", "new"));
        story.Simulation.RunFor(Seconds(1));
        return story;
    }

    private static long Purge(Story story, NodeId at) => PurgeStep.Decode(Ask(story, at).Payload).Point!.Value.Index;

    private static GroupReply Ask(Story story, NodeId at) =>
        story.Ended(story.Operate(at, Operation.Purge(default))).Reply!.Value;

    private static bool HasSecret(Story story, NodeId node) => Enum.GetValues<Table>()
        .SelectMany(table => story.Node(node).Disk.Scan(table, [], null))
        .Any(row => row.Value.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Secret)) >= 0);
}
