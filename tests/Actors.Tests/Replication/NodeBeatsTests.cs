using Actors.Membership;
using Actors.Replication;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

public sealed class NodeBeatsTests
{
    private static readonly NodeId N1 = new("n1");
    private static readonly NodeId N2 = new("n2");
    private static readonly GroupId A = new("a");
    private static readonly GroupId B = new("b");
    private static readonly TimeSpan Limit = Ms(300);

    [Fact]
    public void One_heartbeat_to_a_node_is_enough_for_all_groups_that_are_idle_under_it()
    {
        var beats = new NodeBeats();
        Assert.Null(beats.Interval);
        beats.Rely(A, N1, 7, Limit, Ms(0));
        beats.Rely(B, N1, 7, Limit * 2, Ms(0));

        Assert.Equal((N1, A), Assert.Single(beats.Due));
        Assert.Equal(Ms(50), beats.Interval);
        beats.End(A);
        Assert.Equal((N1, B), Assert.Single(beats.Due));
        beats.End(B);
        Assert.Empty(beats.Due);
        Assert.Null(beats.Interval);
    }

    [Fact]
    public void Silence_wakes_each_group_at_its_own_limit_and_names_the_time_when_the_node_was_last_heard()
    {
        var beats = new NodeBeats();
        beats.Rely(A, N1, 7, Limit, Ms(0));
        beats.Rely(B, N1, 7, Limit * 2, Ms(0));
        beats.Rely(B, N2, 0, Limit * 2, Ms(0));
        beats.Heard(N1, 7, Ms(100));
        beats.Heard(N2, 3, Ms(500));

        Assert.Empty(beats.TakeBroken(Ms(399)));
        Assert.Equal([(A, N1, Ms(100))], beats.TakeBroken(Ms(400)));
        Assert.Empty(beats.TakeBroken(Ms(699)));
        Assert.Equal([(B, N1, Ms(100))], beats.TakeBroken(Ms(700)));
        Assert.Empty(beats.Due);
    }

    [Fact]
    public void A_restart_of_a_node_wakes_the_groups_that_are_idle_under_its_earlier_run()
    {
        var beats = new NodeBeats();
        beats.Rely(A, N1, 7, Limit, Ms(0));
        beats.Rely(B, N1, 0, Limit, Ms(0));
        beats.Heard(N1, 8, Ms(50));

        Assert.Equal([(A, N1, Ms(50))], beats.TakeBroken(Ms(50)));
        Assert.Equal((N1, B), Assert.Single(beats.Due));
    }

    [Fact]
    public void A_backup_does_not_go_idle_under_a_run_that_has_ended()
    {
        var beats = new NodeBeats();
        beats.Rely(B, N1, 0, Limit, Ms(0));
        beats.Heard(N1, 8, Ms(10));
        Assert.Empty(beats.TakeBroken(Ms(10)));
        beats.Rely(A, N1, 7, Limit, Ms(20));

        Assert.Equal([(A, N1, Ms(20))], beats.TakeBroken(Ms(20)));
    }

    [Fact]
    public void A_late_heartbeat_of_an_earlier_run_is_ignored()
    {
        var beats = new NodeBeats();
        beats.Rely(A, N1, 8, Limit, Ms(0));
        beats.Heard(N1, 7, Ms(200));

        Assert.Equal([(A, N1, Ms(0))], beats.TakeBroken(Ms(300)));
    }
}
