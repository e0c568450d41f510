using Actors.Backups;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>The removal of old backups from a target that is full, damaged or protected.</summary>
public sealed class RetentionStoryTests : BackupStory
{
    private static readonly BackupOptions ForSeconds = new() { Keep = TimeSpan.FromSeconds(2) };
    private static readonly BackupOptions ForAnHour = new() { Keep = TimeSpan.FromHours(1) };

    public RetentionStoryTests()
    {
        Begin(SimSettings.Of(3).WithCopies("stock"));
        foreach (var value in new[] { "first", "second", "third" })
        {
            Cluster.Write(value);
            Cluster.Await(BackUp());
            Cluster.Wait(3);
        }

        Cluster.Write("fourth");
    }

    [Fact]
    public void A_shorter_keep_makes_room_in_a_full_target()
    {
        var last = Bucket.Backups[^1].Id;
        Fill();
        ShouldFail(BackUp(ForAnHour), "bucket: full");
        ShouldHaveWholeBackups(3);

        ShouldFail(BackUp(ForSeconds), "bucket: full");

        ShouldHaveWholeBackups(1);
        Assert.Equal(last, Bucket.Backups[0].Id);
        Cluster.Await(BackUp(ForSeconds));
    }

    [Theory, Gate]
    [InlineData("missing")]
    [InlineData("cut short")]
    public void A_failed_backup_removes_nothing_when_the_last_good_one_has_a_bad_chunk(string damage)
    {
        var earlier = Chunks;
        Cluster.Await(BackUp());
        var chunk = Chunks.Except(earlier).First();
        if (damage == "missing")
            Bucket.Files.Remove(chunk);
        else
            Bucket.Files[chunk] = Bucket.Files[chunk][..^1];
        Fill();

        ShouldFail(BackUp(ForSeconds), "bucket: full");

        Assert.Equal(4, Bucket.Backups.Count);
    }

    [Theory, Gate]
    [InlineData("empty")]
    [InlineData("unreadable")]
    public void A_damaged_manifest_holds_up_the_removal_only_until_it_expires(string damage)
    {
        var oldest = Bucket.Files.Keys.Except(Chunks).First();
        if (damage == "empty")
            Bucket.Files[oldest] = [];
        else
            Bucket.OnRequest = (verb, path) => (verb, path) == ("read", oldest) ? throw new IOException("bad sector") : TimeSpan.Zero;
        Assert.Contains("old ones were not removed", Assert.Single(Cluster.Await(BackUp(ForAnHour)).Warnings));

        Assert.Empty(Cluster.Await(BackUp(ForSeconds)).Warnings);

        ShouldHaveWholeBackups(2);
    }

    [Fact, Gate]
    public void A_target_that_forbids_deletions_still_gets_only_new_chunks()
    {
        Bucket.Files.Remove(Bucket.Files.Keys.Except(Chunks).First());      // its chunks stay, like those of a failed backup
        Bucket.OnRequest = (verb, _) => verb == "delete" ? throw new IOException("access is denied") : TimeSpan.Zero;

        Assert.EndsWith("access is denied", Assert.Single(Cluster.Await(BackUp(ForAnHour)).Warnings));

        Assert.Equal(0, Cluster.Await(BackUp(ForAnHour)).UploadedBytes);
    }

    [Fact, Gate]
    public void A_backup_that_expires_during_its_check_is_not_called_damaged()
    {
        Cluster.Write("third");
        var check = Bucket.From(Cluster.Simulation, Cluster["n2"].Node.Time).CheckAsync();
        RunUntilRequest((_, path) => IsChunk(path), seconds: 5);

        Cluster.Await(BackUp(new() { Keep = TimeSpan.FromSeconds(5) }));

        Assert.Equal("", Assert.Single(Cluster.Await(check)).Damage);
    }

    private void Fill()
    {
        var room = Bucket.Files.Count;
        Bucket.OnRequest = (verb, _) => verb == "write" && Bucket.Files.Count >= room ? throw new IOException("full") : TimeSpan.Zero;
    }
}
