using Actors.Backups;
using Actors.Clustering;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Production and staging save into one target. Staging has begun from a restore, or as a twin on cloned disks.</summary>
public sealed class SharedTargetStoryTests : BackupStory
{
    private static readonly SimSettings Small = SimSettings.Of(3).WithCopies("stock");
    private static readonly BackupOptions OnlyLast = new() { Keep = TimeSpan.FromTicks(1) };
    private static readonly RestoreOptions Stock = new() { Selection = new(BackupScope.Group, "stock") };

    public SharedTargetStoryTests() => Begin(Small, to => new() { To = to });

    private IEnumerable<string> Ids => Bucket.Backups.Select(backup => backup.Id);

    [Fact, Gate]
    public void A_twin_removes_only_its_own_backups_and_no_chunk_that_production_may_need()
    {
        Save("before the clone");
        var clones = TakeImages();
        string[] ofProduction = [Save("first").Id, Save("second").Id];
        var ofRunningBackup = Chunks[0][..^64] + new string('0', 64);
        Bucket.Files[ofRunningBackup] = [];
        BeginFrom(clones);

        Save("test", OnlyLast);
        var chunks = Chunks.Count;
        var last = Save("next", OnlyLast);

        Assert.Equal([.. ofProduction, last.Id], Ids);
        ShouldHaveWholeBackups(3);
        Assert.Contains(ofRunningBackup, Chunks);
        Assert.Equal(chunks, Chunks.Count);
        Assert.Contains($"a twin with this cluster's id, such as {ofProduction[1]}", Assert.Single(last.Warnings));
    }

    [Fact, Gate]
    public void The_backup_of_a_twin_raises_an_alarm_until_its_manifest_is_deleted()
    {
        var twin = SaveBesideTwin();
        Save("later", OnlyLast);
        Cluster.Wait(3);
        Assert.Contains(twin.Id, Cluster["n3"].Admin.BackupStatus.Twin);
        Assert.Equal([true, false], Cluster.Await(Cluster["n3"].Admin.Backups!.ListAsync()).Select(backup => backup.IsOfTwin));
        ShouldHaveWholeBackups(2);

        Bucket.Files.Remove(Manifest.PathOf(twin.ClusterId, twin.Id));

        Assert.Empty(Save("alone").Warnings);
        Assert.Empty(Cluster["n1"].Admin.BackupStatus.Twin);
    }

    [Fact, Gate]
    public void A_restore_takes_the_newer_backup_of_a_twin_only_by_its_id()
    {
        var twin = SaveBesideTwin();

        Cluster.Await(Restore(Stock with { As = "newest" }));
        Cluster.Await(Restore(Stock with { As = "named", Backup = twin.Id }));

        Assert.Equal(("real", "test"), (Get("newest"), Get("named")));
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_cluster_asks_which_of_two_twins_to_restore(bool hasProductionContinued)
    {
        SaveBesideTwin();
        if (hasProductionContinued)
            Save("later", OnlyLast);
        Begin(Small);

        ShouldFail(Restore(), "bucket has backups of cluster .* and of a clone of it: .*--backup.*");
    }

    [Fact, Gate]
    public void A_backup_is_not_published_when_a_new_twin_may_be_removing_its_chunks()
    {
        var clones = TakeImages();
        var twin = Save("test");
        var path = Manifest.PathOf(twin.ClusterId, twin.Id);
        Bucket.Files.Remove(path, out var manifest);
        BeginFrom(clones);
        var backup = BackUp();
        RunUntilRequest((verb, _) => verb == "write");

        Bucket.Files[path] = manifest!;

        ShouldFail(backup, "a twin with this cluster's id has saved into bucket meanwhile: back up again");
        Save("real", OnlyLast);
        ShouldHaveWholeBackups(2);
    }

    [Fact, Gate]
    public void A_cluster_knows_the_backups_of_all_its_nodes_after_a_restart()
    {
        foreach (var member in Cluster.Members)
            Cluster.Await(BackUp(at: member.Name.Value));
        BeginFrom(TakeImages());

        Assert.Empty(Save("later", OnlyLast).Warnings);

        ShouldHaveWholeBackups(1);
    }

    [Fact]
    public void Legacy_backups_are_adopted_at_the_upgrade_and_later_only_from_a_node_that_took_the_lock()
    {
        SaveLegacy();
        Assert.Empty(Save("upgraded", OnlyLast).Warnings);
        ShouldHaveWholeBackups(1);

        SaveLegacy();
        Assert.Single(Save("beside a legacy twin", OnlyLast).Warnings);
        ShouldHaveWholeBackups(2);

        var table = Cluster["n1"].Node.Root!.Table;
        var copy = Cluster.Await(table.ReadAsync());
        var row = (BackupRecord.In(copy) with { AdoptedThrough = "" }).ToRow();
        Assert.True(Cluster.Await(table.TryWriteAsync(copy, [row with { Value = row.Value[..^sizeof(int)] }])));     // the legacy layout
        Assert.Empty(Save("after a legacy node", OnlyLast).Warnings);
        ShouldHaveWholeBackups(1);
    }

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void An_emptied_production_restores_its_own_backup_and_a_new_cluster_asks_although_only_staging_has_keys(bool isStagingFirst)
    {
        if (!isStagingFirst)
            Save("real");
        var production = TakeImages();
        Begin(Small);
        var staging = Save("test");
        BeginFrom(production);
        if (isStagingFirst)
            Save("real");
        foreach (var entry in Cluster.Await(Keys("stock").TryScanAsync("")).Entries)
            Cluster.Await(Keys("stock").TryDeleteAsync(entry.Key.ToText()));
        var emptied = Cluster.Await(BackUp());

        Assert.Equal(emptied.Id, Cluster.Await(Restore(Stock with { As = "own" })).Id);
        Begin(Small);
        ShouldFail(Restore(Stock), $"bucket has backups of 2 clusters: name one with --cluster.*{staging.Id}.*");
    }

    private BackupSummary Save(string value, BackupOptions? options = null)
    {
        Cluster.Write(value);
        return Cluster.Await(BackUp(options));
    }

    /// <summary>Production saves "real", and then its twin saves "test". Production runs afterwards. Returns the twin's backup.</summary>
    private BackupSummary SaveBesideTwin()
    {
        var clones = TakeImages();
        Save("real");
        var production = TakeImages();
        BeginFrom(clones);
        var twin = Save("test");
        BeginFrom(production);
        return twin;
    }

    private void SaveLegacy()
    {
        Cluster.Wait(1);
        var (now, cluster) = (Cluster["n1"].Node.Time.GetUtcNow(), Cluster["n1"].Admin.Backups!.Owner!.ClusterId);
        var manifest = new Manifest(Manifest.IdOf(now, 1), cluster, now, 1, "");
        Bucket.Files[manifest.Path] = manifest.Encode(Bucket.Direct.Cipher);
    }
}
