using Actors.Backups;
using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>A bad release has damaged a keyspace of the configuration.</summary>
public sealed class ReplacedKeyspaceTests : BackupStory
{
    [Fact, Gate]
    public void The_keyspace_goes_back_to_the_backup_and_the_other_groups_keep_their_writes()
    {
        var backup = BeginAndBackUp();
        Cluster.Write("later");
        Cluster.Await(Keys("orders").TryDeleteAsync("k1"));
        foreach (var some in Enumerable.Range(0, 2_500).Chunk(100))     // more than one entry removes
            Cluster.Await(Task.WhenAll(some.Select(i => Keys("orders").TryPutAsync($"junk{i}", ""))));
        var last = Put("orders", "k2", "bad");

        Cluster.Await(Restore(Replacing(backup)));

        Assert.Equal(OrdersIn(backup), OrdersIn(Cluster.Await(BackUp())));
        Assert.Equal(("saved", "later"), (Get("orders"), Get("stock")));
        Assert.True(Put("orders", "k2", "new") > last);
    }

    [Fact, Gate]
    public void A_replacement_begins_again_after_one_that_had_opened_the_keyspace_without_recording_its_end()
    {
        var options = Replacing(BeginAndBackUp());
        Cluster.Await(Restore(options));
        var table = Cluster["n1"].Node.Root!.Table;
        var copy = Cluster.Await(table.ReadAsync());
        var unfinished = RestoreRecord.In(copy, $"{RestoreRecord.Prefix}{Orders}/")! with { Phase = RestorePhase.Ending };
        Assert.True(Cluster.Await(table.TryWriteAsync(copy, [unfinished.ToRow()])));
        Put("orders", "k1", "damaged");

        Cluster.Await(Restore(options));

        Assert.Equal("saved", Get("orders"));
    }

    [Fact]
    public void A_refused_replacement_deletes_nothing()
    {
        var options = Replacing(BeginAndBackUp());
        Cluster.Write("later");
        Chunks.ForEach(chunk => Bucket.Files.Remove(chunk));

        ShouldFail(Restore(options), "backup .* lacks the chunk .*");
        Assert.Contains("name the one", Record.Exception(() => Cluster.Await(Restore(options with { Backup = null }))).Message);
        Assert.Contains("only a keyspace", Record.Exception(() => Cluster.Await(Restore(options with { Selection = new() }))).Message);

        Cluster.ShouldRead("later");
    }

    [Fact, Gate]
    public void A_keyspace_below_level_5_asks_for_the_upgrade()
    {
        Begin(AtLevel(GroupLevel.Backups, ClusterStory.Shop(3)));
        Cluster.Write("saved");

        ShouldFail(Restore(Replacing(Cluster.Await(BackUp()))), ".*finish the upgrade first");

        Cluster.ShouldRead("saved");
    }

    [Fact, Gate]
    public void An_emptied_keyspace_stays_closed_until_a_restore_is_complete()
    {
        Begin();
        Put("orders", "k1", "saved");
        var options = Replacing(Cluster.Await(BackUp()));
        Interrupt(options);
        var chunk = Bucket.Files[Assert.Single(Chunks)];

        chunk[0] ^= 1;
        ShouldFail(Restore(options), "backup .* has the altered chunk .*");
        Assert.Contains("only a part of a backup", Get("orders"), StringComparison.Ordinal);

        chunk[0] ^= 1;
        Cluster.Await(Restore(options, at: "n2"));
        Assert.Equal("saved", Get("orders"));
    }

    private static RestoreOptions Replacing(BackupSummary backup) => new() { Selection = Orders, Backup = backup.Id, Replace = true };

    private List<(string, string, long)> OrdersIn(BackupSummary backup) => Bucket.EntriesOf(backup.Id).FindAll(row => row.Part is "orders");
}
