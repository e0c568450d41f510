using Actors.Replication;
using Actors.Tests.SimulationTests;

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

    [Fact, Gate]
    public void A_primary_that_sends_entries_all_the_time_still_hears_backups_whose_disks_pause()
    {
        using var story = new Story(3).Begin();
        var (primary, epoch, pause) = (story.Primary, story.Epoch, 1.5 * story.Settings.ElectionTimeout);
        foreach (var backup in story.Backups)
            story.Node(backup).Disk.Stall(pause);

        // Full batches do not wait for an acknowledgement.
        for (var end = story.Simulation.Now + pause; story.Simulation.Now < end; story.Simulation.RunFor(TestActors.Ms(10)))
        {
            for (var i = 0; i < 16; i++)
                story.Put(primary, "k", new string('x', GroupSettings.MaxBatchBytes / 16));
        }

        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(primary, "n")).Outcome);
        Assert.Equal((primary, epoch), (story.Primary, story.Epoch));
    }
}
