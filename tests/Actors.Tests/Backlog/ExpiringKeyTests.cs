using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Swarms;
using Actors.Tests.BackupTests;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

public sealed class ExpiringKeyTests : BackupStory
{
    [Fact, Gate]
    public void Keys_keep_their_times_through_the_restore_of_the_whole_cluster()
    {
        Begin();
        Cluster.Await(Keys("orders").TryPutExpiringAsync("hour", "v", TimeSpan.FromHours(1)));
        Cluster.Await(Keys("orders").TryPutExpiringAsync("week", "v", TimeSpan.FromDays(7)));
        Assert.Equal(2, Cluster.Await(BackUp()).Keys);

        Begin();
        Cluster.Await(Restore());
        Cluster.Wait(5);

        Assert.Equal(("", "v"), (Get("orders", "hour"), Get("orders", "week")));
    }

    [Fact]
    public void A_key_of_a_lossy_group_expires_after_a_failover()
    {
        Begin(SimSettings.Of(3).WithCopies(
            "cache", group => group with { Durability = Durability.Memory, Commit = CommitRule.One, Reads = ReadGuard.Stale }));
        Cluster.Await(Keys("cache").TryPutExpiringAsync("k1", "v", TimeSpan.FromSeconds(20)));
        Cluster.Wait(1);
        Cluster["n1"].Stop();
        Cluster.Wait(18);
        Assert.Equal("v", Get("cache"));
        Cluster.Wait(2);
        Assert.Equal("", Get("cache"));
    }

    [Fact]
    public void A_purge_leaves_nothing_of_an_expired_key_that_an_operator_has_listed()
    {
        Begin();
        Cluster.Await(Keys("stock").TryPutExpiringAsync("secret", "v", TimeSpan.FromSeconds(5)));
        Assert.Single(Cluster.Await(Cluster["n3"].Admin.ListBacklogAsync("stock", BacklogList.Timers)));
        Cluster.Wait(10);

        Cluster.Await(Cluster["n1"].Node.ClientOf(new("stock")).Operations.BeginPurgeAsync(default));
        Cluster.Wait(10);

        var rows = Enum.GetValues<Table>().SelectMany(table => Cluster["n2"].Machine.Disk.Scan(table, [], null));
        Assert.DoesNotContain(rows, row => row.Key.Concat(row.Value).ToArray().AsSpan().IndexOf("secret"u8) >= 0);
    }
}
