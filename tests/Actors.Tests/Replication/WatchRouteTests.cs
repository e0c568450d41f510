using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Tests.ReplicationTests;

/// <summary>A watch gets its changes or ends, also while replicas come and go on its node.</summary>
public sealed class WatchRouteTests
{
    private static readonly NodeId Spare = new("n4");

    [Fact]
    public void A_watch_gets_changes_when_it_begins_while_its_node_asks_whether_it_belongs_to_the_group()
    {
        using var story = new Story(3, spares: 1).Begin();
        story.Repeatedly(() => story.Status(Spare).Role is ReplicaRole.Outside);
        var isAsking = false;
        story.Messages = message => isAsking |= message is Probe probe && probe.Node == Spare;
        story.Simulation.RunUntil(() => isAsking, TimeSpan.FromSeconds(30));

        var watch = story.Watch(Spare);
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));
        var revision = story.Ended(story.Put(story.Primary, "k", "1")).Reply!.Value.Index;
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));

        Assert.True(watch.TryRead(out var change));
        Assert.Equal(revision, change.Index);
    }

    [Fact]
    public void A_watch_ends_when_it_was_sent_to_a_replica_that_is_just_stopping()
    {
        using var story = new Story(3).Begin();
        var node = story.Node(story.Backup).Actor(ReplicationNode.Name);

        node.Tell(new ForReplica(story.Settings.Id, PoisonPill.Instance), ActorRefs.NoSender);
        var watch = story.Watch(story.Backup);
        story.Simulation.RunFor(TimeSpan.FromSeconds(1));

        Assert.True(watch.Completion.IsCompleted);
    }
}
