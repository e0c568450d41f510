using System.IO.Compression;
using Actors.Backups;
using Actors.Clustering;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Increments whose files are lost, altered or exchanged, or that need another key.</summary>
public sealed class DamagedChainTests : IncrementStory
{
    [Theory, Gate]
    [InlineData("altered chunk")]
    [InlineData("lost chunk")]
    [InlineData("altered manifest")]
    [InlineData("lost manifest")]
    public void A_restore_takes_no_older_point_and_a_check_names_the_last_good_time(string damage)
    {
        BeginWithIncrements();
        var (good, bad, later) = (Save("good"), Save("bad"), Save("later"));
        Begin(Small);
        var path = damage.EndsWith("chunk", StringComparison.Ordinal) ? $"{bad.ChunkFolder}/{bad.Chunks.First()}" : bad.Path;
        if (damage.StartsWith("lost", StringComparison.Ordinal))
            Bucket.Files.Remove(path);
        else
            Bucket.Files[path][^5] ^= 1;

        foreach (var time in new DateTimeOffset?[] { bad.Time, later.Time, null })
            ShouldFail(Restore(new() { Time = time }), $".*{path}.*");
        var checks = Cluster.Await(Bucket.Direct.CheckAsync());

        Assert.Equal([(good.Increment!.Base, true), (bad.Id, false)], checks.Select(each => (each.Id, each.Damage is "")));
        Assert.EndsWith($"the last good time before it is {PointTime.Text(good.Time)}, point {good.Id}", checks[1].Damage);
        Assert.Equal(good.Time, Assert.Single(Cluster.Await(Bucket.Direct.ListSpansAsync())).To);
        Cluster.Await(Restore(new() { Time = PointTime.Parse(PointTime.Text(good.Time)) }));
        Cluster.ShouldRead("good");
    }

    [Theory, Gate]
    [InlineData("chunk", "a check has found .* damaged")]
    [InlineData("backup", "bucket has no backup that increments can build on")]
    public void The_cluster_leaves_a_damaged_chain_with_one_new_full_backup(string lost, string reason)
    {
        BeginWithIncrements(settings: Alone);
        var bad = Save("bad");
        Bucket.Files.Remove(lost is "chunk" ? $"{bad.ChunkFolder}/{bad.Chunks.First()}" : bad.Chain!.PointOf(bad.Increment!.Base).Path);

        Assert.NotEmpty(Cluster.Await(Bucket.Direct.CheckAsync())[^1].Damage);
        Cluster.Wait(2 * Interval.TotalSeconds);

        Assert.Matches($"^{reason}: the increments continue after the next full backup$", Increments.Failure);
        var next = NextPoint();
        Cluster.Wait(330);
        Assert.Equal(next.Increment!.Base, BackupRecord.In(Cluster.Root).Base);
        var spans = Cluster.Await(Bucket.Direct.ListSpansAsync());
        Assert.DoesNotContain(spans, span => span.From <= bad.Time && bad.Time <= span.To);
        Assert.Equal(spans[^1].From, Cluster["n1"].Admin.BackupStatus.FirstPointTime);
        Assert.Equal(8, Bucket.EntriesOf(next.Id).Count);
    }

    [Fact]
    public void An_old_backup_that_cannot_be_read_for_a_moment_stays_for_its_increments()
    {
        BeginWithIncrements(settings: Alone);
        var point = Save("kept");
        var full = point.Chain!.PointOf(point.Increment!.Base);
        Bucket.OnRequest = (verb, path) => verb is "read" && path == full.Path ? throw new IOException("away") : TimeSpan.Zero;

        Cluster.Await(Cluster["n1"].Admin.BackupAsync(Cluster["n1"].Admin.Backups!, new() { Keep = 2 * Interval }));

        Assert.Equal(8, Bucket.EntriesOf(point.Id).Count);
    }

    [Fact, Gate]
    public void A_new_key_begins_a_new_chain()
    {
        IReadOnlyList<BackupCipher> keys = [new(new byte[32])];
        Bucket.Key = new byte[32];
        BeginWithIncrements(plan => plan with { To = new(plan.To!.Target, keys, plan.To.Time) { ReadKeys = () => keys } }, Alone);
        var old = Save("old");

        keys = [new(Bucket.Key = new byte[33]), .. keys];
        var next = Save("new");

        Assert.NotEqual(old.Increment!.Base, next.Increment!.Base);
        Assert.All(Points.Where(point => point.Time > old.Time), point => Assert.Equal(keys[0].KeyId, point.KeyId));
        Assert.DoesNotContain(Bucket.Files.Keys, ChainFolder.IsDamageMark);
    }

    [Fact]
    public void An_increment_does_not_build_on_another_cut_under_the_name_of_its_parent()
    {
        BeginWithIncrements();
        var (parent, child) = (Save("parent"), Save("child"));
        Begin(Small);

        Bucket.Files[parent.Path] = (parent with { Cut = 1 }).Encode(Bucket.Direct.Cipher);

        ShouldFail(Restore(), $"point {child.Id} does not build on {parent.Path}, which has been exchanged: .*");
    }

    /// <summary>The archive has a chain with a roll-up, a split and a deletion. Never make it again: users have such files.</summary>
    [Fact]
    public void Format_2_is_restored()
    {
        using var archive = ZipFile.OpenRead(ManualPage.FileOf("tests/Actors.Tests/Backups/format-2.zip"));
        foreach (var entry in archive.Entries)
        {
            using var file = entry.Open();
            file.ReadExactly(Bucket.Files[entry.FullName] = new byte[entry.Length]);
        }

        Bucket.Key = new byte[32];
        Begin(Small);
        Cluster["n1"].Machine.Clock.WallOffset += TimeSpan.FromDays(2);

        Cluster.Await(Restore(new() { Backup = Points[^1].Id }));

        Cluster.ShouldRead("saved");
        Assert.Equal("", Get("stock", "gone"));
    }
}
