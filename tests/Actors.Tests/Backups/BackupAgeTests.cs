using Actors.Backups;
using Actors.Replication;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>The age of the last backup is true or unknown at a node whose clock is late.</summary>
public sealed class BackupAgeTests : BackupStory
{
    private const int Waited = 40;

    private readonly TimeSpan _backedUpAt;

    public BackupAgeTests()
    {
        BeginAndBackUp();
        _backedUpAt = Cluster.Simulation.Now;
        Cluster.Wait(Waited);
    }

    [Theory]
    [InlineData(30, false), InlineData(7200, false), InlineData(7200, true)]
    public void A_node_that_starts_with_a_late_clock_reports_the_true_age(int secondsLate, bool isAnotherNodeDown)
    {
        RestartLate(secondsLate);
        if (isAnotherNodeDown)
            Cluster["n3"].Stop();

        ShouldBeTrue(StatusAt("n2"));
    }

    [Fact]
    public void The_age_is_unknown_until_most_nodes_have_told_their_time_and_then_grows_without_them()
    {
        RestartLate(seconds: 7200);
        Cluster.Simulation.Network.Drops = (_, message) => message is StatusReply;
        var alone = StatusAt("n2");
        Assert.NotEmpty(alone.LastGoodId);
        Assert.Equal((null, null), (alone.LastGoodAge, alone.LastPointAge));

        Cluster.Simulation.Network.Drops = null;
        ShouldBeTrue(StatusAt("n2"));

        Cluster["n1"].Stop();
        Cluster["n3"].Stop();
        Cluster.Wait(Waited);
        ShouldBeTrue(StatusAt("n2"));
    }

    [Fact]
    public void One_clock_that_is_ahead_does_not_raise_the_age_at_other_nodes()
    {
        Cluster.MachineAt("n3").Clock.WallOffset += TimeSpan.FromHours(2);

        ShouldBeTrue(StatusAt("n2"));
    }

    private void RestartLate(int seconds)
    {
        Cluster.MachineAt("n2").Clock.WallOffset -= TimeSpan.FromSeconds(seconds);
        Cluster["n2"].Start();
        Cluster.Wait(5);
    }

    private BackupStatus StatusAt(string node) => Cluster.Await(Cluster[node].Admin.BackupStatusWithAgesAsync());

    // The backup has its moment shortly before its end.
    private void ShouldBeTrue(BackupStatus status)
    {
        var sinceEnd = Cluster.Simulation.Now - _backedUpAt;
        Assert.InRange(Assert.NotNull(status.LastGoodAge), sinceEnd, sinceEnd + TimeSpan.FromSeconds(3));
        Assert.Equal(status.LastGoodAge, status.LastPointAge);
    }
}
