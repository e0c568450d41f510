using Actors.Membership;
using Actors.Replication;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

/// <summary>The age of a backlog is the true wait of its oldest item, whoever leads.</summary>
public sealed class BacklogAgeTests : DiaryStory
{
    public BacklogAgeTests() => Begin(Diaries());

    [Theory, Gate]
    [InlineData("near", 0), InlineData("near", -1), InlineData("near", 1), InlineData("chain", -1)]
    public void A_message_has_its_true_age_at_a_leader_with_a_wrong_clock(string group, int hours)
    {
        StopFar();
        Cluster[Leader(group).Node.Value].Machine.Clock.WallOffset = TimeSpan.FromHours(hours);
        Do(group, "tell far note a");
        var sent = Cluster.Simulation.Now;

        for (var round = 0; round < 4; round++)
            RequireTrueAge(group, sent);
    }

    [Fact, Gate]
    public void A_message_keeps_its_age_while_its_leader_is_cut_off_and_when_a_node_with_a_late_clock_leads()
    {
        StopFar();
        Do("near", "tell far note a");
        var sent = Cluster.Simulation.Now;
        var first = Leader("near").Node;
        var cut = Cluster.Simulation.Network.Isolate(first);
        Cluster.Wait(20);
        var other = Cluster.Running.First(member => member.Name != first);
        var answers = Cluster.Await(other.Admin.StatusAsync(new GroupId("near")));
        Assert.InRange(ReplicaStatus.LeaderIn(answers)!.Backlog!.Age.TotalSeconds, 19.9, 21);

        cut.End();
        RequireTrueAge("near", sent);
        var late = Cluster.Running.Last(member => member.Name != first && member.Name != Leader("near").Node);
        late.Machine.Clock.WallOffset = TimeSpan.FromHours(-1);
        Cluster.Await(Admin.HandOverAsync(new GroupId("near"), late.Name));
        RequireTrueAge("near", sent);
    }

    [Fact, Gate]
    public void A_message_has_its_true_age_at_a_leader_that_was_suspended()
    {
        StopFar();
        Do("near", "tell far note a");
        var sent = Cluster.Simulation.Now;
        RequireTrueAge("near", sent);
        var leader = Cluster[Leader("near").Node.Value];
        var sleep = TimeSpan.FromSeconds(5);
        Cluster.Simulation.Network.Drops = (_, message) => message is not (StatusRequest or StatusReply);     // so it stays the leader

        leader.Machine.Pause(sleep, clockStops: true);
        Cluster.Simulation.RunFor(sleep);

        var waited = Cluster.Simulation.Now - sent;
        var answers = Cluster.Await(leader.Admin.StatusAsync(new GroupId("near")));
        Assert.InRange(ReplicaStatus.LeaderIn(answers)!.Backlog!.Age.TotalSeconds, waited.TotalSeconds - 0.1, waited.TotalSeconds + 1);
    }

    private void RequireTrueAge(string group, TimeSpan sent)
    {
        Cluster.Wait(20);
        var waited = (Cluster.Simulation.Now - sent).TotalSeconds;
        Assert.InRange(Leader(group).Backlog!.Age.TotalSeconds, waited - 0.1, waited + 1);
    }
}
