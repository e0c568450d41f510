using Actors.Replication;
using Actors.TestKit;

namespace Actors.Tests.ReplicationTests;

public sealed class GroupLevelTests
{
    public static TheoryData<Protocol, ViewAuthority> Kinds => new()
    {
        { Protocol.PrimaryBackup, ViewAuthority.Self },
        { Protocol.PrimaryBackup, ViewAuthority.Directory },
        { Protocol.Chain, ViewAuthority.Directory },
    };

    [Theory, Gate]
    [MemberData(nameof(Kinds))]
    public void The_level_rises_when_the_last_node_runs_a_program_that_knows_it(Protocol protocol, ViewAuthority authority)
    {
        using var story = new Story(3, s => s with { Protocol = protocol, Authority = authority }, levelKnown: NewAfterRestart);
        var raised = new List<LogEntry>();
        story.Messages = message =>
            raised.AddRange(message is Append m && m.Group == story.Settings.Id ? m.Entries.Where(IsAboveBase) : []);
        story.Begin();
        foreach (var node in story.Settings.InitialMembers)
        {
            story.Simulation.RunFor(TimeSpan.FromSeconds(2));
            Assert.Empty(raised);
            story.Node(node).Crash();
            Assert.Equal(Outcome.Ok, story.Ended(story.Increment(story.Settings.InitialMembers.First(n => n != node), "upgraded")).Outcome);
            story.Node(node).Restart();
            story.Whole();
        }

        story.Repeatedly(() => raised.Count > 0);
        Assert.Equal(GroupTerms.Of(story.Settings), GroupTerms.Decode(raised[0].Payload, GroupLevel.Newest));
        Assert.Single(raised.Select(e => e.Position).Distinct());
        Assert.Equal("3", story.Value(story.Get(story.Primary, "upgraded")));
    }

    [Fact]
    public void The_level_does_not_rise_while_a_node_outside_the_view_may_come_back_with_an_old_program()
    {
        using var story = new Story(3, levelKnown: NewAfterRestart);
        var isRaised = false;
        story.Messages = message => isRaised |= message is Append m && m.Entries.Any(IsAboveBase);
        story.Begin();
        var away = story.Backups[1];
        story.Node(away).Crash();
        foreach (var node in new[] { story.Backup, story.Primary })
        {
            story.Node(node).Crash();
            story.Node(node).Restart();
            story.Simulation.RunFor(TimeSpan.FromSeconds(3));
        }

        Assert.False(isRaised);
        Assert.Equal("", story.Change(away, join: false));
        story.Repeatedly(() => isRaised);
    }

    [Theory, Gate]
    [MemberData(nameof(Kinds))]
    public void A_group_of_an_earlier_release_rises_to_the_base_level_before_its_next_command_although_a_node_is_missing(
        Protocol protocol, ViewAuthority authority)
    {
        var known = GroupLevel.First;
        using var story = new Story(3, s => s with { Protocol = protocol, Authority = authority }, levelKnown: _ => known).Begin();
        var nodes = story.Settings.InitialMembers;
        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(nodes[0], "count")).Outcome);
        List<LogEntry> sent = [];
        story.Messages = message => sent.AddRange(message is Append m && m.Group == story.Settings.Id ? m.Entries : []);

        known = GroupLevel.Newest;
        foreach (var node in nodes)
            story.Node(node).Crash();
        foreach (var node in nodes.Take(2))
            story.Node(node).Restart();
        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(nodes[0], "count")).Outcome);

        var terms = Assert.Single(sent.Where(entry => entry.Kind is EntryKind.Terms).DistinctBy(entry => entry.Position));
        Assert.Equal(GroupLevel.Base, GroupTerms.Decode(terms.Payload, GroupLevel.Newest).Level);
        Assert.True(terms.Index < sent.Last(entry => entry.Kind is EntryKind.Command).Index);
        Assert.Equal("2", story.Value(story.Get(nodes[0], "count")));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_level_does_not_fall_when_a_young_group_starts_again_without_a_node(Protocol protocol, ViewAuthority authority)
    {
        using var story = new Story(3, s => s with { Protocol = protocol, Authority = authority }).Begin();
        var nodes = story.Settings.InitialMembers;
        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(nodes[0], "count")).Outcome);
        story.Simulation.RunFor(TimeSpan.FromMilliseconds(300));
        var epoch = story.Epoch;
        List<LogEntry> sent = [];
        story.Messages = message => sent.AddRange(message is Append m && m.Group == story.Settings.Id ? m.Entries : []);

        foreach (var node in nodes)
            story.Node(node).Crash();
        foreach (var node in nodes.Take(2))
            story.Node(node).Restart();

        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(nodes[0], "count")).Outcome);
        Assert.DoesNotContain(sent, entry => entry.Kind is EntryKind.Terms && entry.Position.Epoch > epoch);
    }

    [Fact]
    public void A_program_refuses_an_unknown_level_in_one_line() =>
        Assert.Equal(
            "the group is at level 3, and this program knows levels up to 2: run the version that the other nodes run",
            Assert.Throws<InvariantViolation>(() => GroupLevel.Require(3, 2)).Message);

    private static int NewAfterRestart(SimNodeContext node) => node.Life == 1 ? GroupLevel.Base : GroupLevel.Newest;

    private static bool IsAboveBase(LogEntry entry) =>
        entry.Kind is EntryKind.Terms && GroupTerms.Decode(entry.Payload, GroupLevel.Newest).Level > GroupLevel.Base;
}
