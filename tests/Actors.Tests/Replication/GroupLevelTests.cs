using Actors.Replication;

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
        using var story = new Story(3, s => s with { Protocol = protocol, Authority = authority }, levelKnown: node => node.Life == 1 ? GroupLevel.First : GroupLevel.Newest);
        var raised = new List<LogEntry>();
        story.Messages = message => raised.AddRange(message is Append m && m.Group == story.Settings.Id ? m.Entries.Where(e => e.Kind is EntryKind.Terms) : []);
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
        using var story = new Story(3, levelKnown: node => node.Life == 1 ? GroupLevel.First : GroupLevel.Newest);
        var isRaised = false;
        story.Messages = message => isRaised |= message is Append m && m.Entries.Any(e => e.Kind is EntryKind.Terms);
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

    [Fact]
    public void A_program_refuses_an_unknown_level_in_one_line() =>
        Assert.Equal(
            "the group is at level 3, and this program knows levels up to 2: run the version that the other nodes run",
            Assert.Throws<InvariantViolation>(() => GroupLevel.Require(3, 2)).Message);
}
