using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class HeartbeatStoryTests
{
    [Fact]
    public void A_primary_sends_heartbeats_only_when_it_sends_no_entries()
    {
        using var story = new Story(3).Begin();
        story.Ended(story.Increment(story.Primary, "n"));
        var heartbeats = 0;
        story.Messages = message => heartbeats += message is Append { Entries.Count: 0 } ? 1 : 0;

        for (var end = story.Simulation.Now + (10 * story.Settings.HeartbeatInterval); story.Simulation.Now < end;)
            story.Ended(story.Increment(story.Primary, "n"));
        Assert.Equal(0, heartbeats);

        story.Simulation.RunFor(1.5 * story.Settings.HeartbeatInterval);
        Assert.InRange(heartbeats, 2, 4);
    }
}
