using Actors.Backups;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Backups by a node with a wrong wall clock.</summary>
public sealed class WrongClockStoryTests : BackupStory
{
    private static readonly BackupOptions ForAnHour = new() { Keep = TimeSpan.FromHours(1) };

    [Theory, Gate]
    [InlineData(400)]
    [InlineData(-400)]
    public void One_wrong_clock_removes_no_backup_and_a_restore_takes_the_newest(int days)
    {
        var first = BeginAndBackUp();
        Cluster["n1"].Machine.Clock.WallOffset += TimeSpan.FromDays(days);
        Cluster.Write("newest");

        var second = Cluster.Await(BackUp(ForAnHour));

        Assert.InRange(second.Time - first.Time, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        Assert.Matches("^the clock of n1 says .*, and the other nodes say .*: correct it$", Assert.Single(second.Warnings));
        ShouldHaveWholeBackups(2);
        Begin();
        Assert.Equal(second.Id, Cluster.Await(Restore()).Id);
        Cluster.ShouldRead("newest");
    }

    [Fact]
    public void A_node_with_a_right_clock_ignores_a_wrong_one()
    {
        var first = BeginAndBackUp();
        Cluster["n2"].Machine.Clock.WallOffset -= TimeSpan.FromDays(400);

        var second = Cluster.Await(BackUp(ForAnHour));

        Assert.InRange(second.Time - first.Time, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        Assert.Empty(second.Warnings);
    }

    [Fact]
    public void A_clock_that_is_ahead_removes_no_backup_while_only_two_nodes_answer()
    {
        BeginAndBackUp();
        Cluster["n3"].Machine.Crash();
        Cluster["n1"].Machine.Clock.WallOffset += TimeSpan.FromDays(400);
        Cluster.Wait(5);

        Cluster.Await(BackUp(ForAnHour));

        ShouldHaveWholeBackups(2);
    }

    [Fact, Gate]
    public void The_schedule_keeps_its_backups_after_a_clock_has_jumped_ahead()
    {
        Begin(SimSettings.Of(3).WithCopies("stock"), to => new() { To = to, Every = TimeSpan.FromSeconds(20), Keep = ForAnHour.Keep });
        var earlier = Bucket.Backups.Select(backup => backup.Id).ToHashSet();

        Cluster["n2"].Machine.Clock.WallOffset += TimeSpan.FromDays(400);
        Cluster.Wait(60);

        Assert.NotEmpty(earlier);
        Assert.ProperSuperset(earlier, Bucket.Backups.Select(backup => backup.Id).ToHashSet());
    }
}
