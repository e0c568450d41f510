using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class SingleNodeStoryTests
{
    [Fact]
    public void A_single_node_with_a_failed_disk_refuses_requests_at_once_with_the_reason()
    {
        using var story = new Story(1);
        var node = story.Settings.InitialMembers[0];
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(node, "key", "kept")).Outcome);
        story.Node(node).Disk.FailNextSync();
        Assert.NotEqual(Outcome.Ok, story.Ended(story.Put(node, "key", "lost")).Outcome);

        foreach (var answer in (Answer[])[story.Ended(story.Put(node, "key", "later")), story.Ended(story.Get(node, "key"))])
        {
            Assert.Equal((Outcome.Unavailable, TimeSpan.Zero), (answer.Outcome, answer.Took));
            Assert.StartsWith("n1 is out of service: ", answer.Reply!.Value.Error, StringComparison.Ordinal);
        }
    }
}
