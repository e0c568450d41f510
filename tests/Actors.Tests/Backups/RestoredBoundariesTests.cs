using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>A keyspace by range begins with one shard. Its restore must not put all data there.</summary>
public sealed class RestoredBoundariesTests : BackupStory
{
    private ShardMap Map => Cluster["n2"].Node.Balancers.Single().Keyspace.Map!;

    private List<string> Boundaries => [.. Map.Shards.Select(shard => Convert.ToHexString(shard.From))];

    [Fact, Gate]
    public void The_boundaries_are_encrypted_and_come_back_on_more_nodes_after_a_change_of_the_key()
    {
        Bucket.Key = new byte[32];
        var saved = BackUpThreeShards();
        var inManifest = OnlyManifest().Parts[0].Boundaries!;
        Assert.Throws<OperationFailedException>(() => inManifest.Open(new BackupCipher([])));
        Begin(ByRange(5));
        var rotated = new BackupRepository(Bucket, [new(new byte[33]), new(Bucket.Key)], Cluster["n1"].Node.Time);

        Assert.Empty(Cluster.Await(Cluster["n1"].Admin.RestoreAsync(rotated, new())).Warnings);

        Assert.Equal(5, Map.Shards.SelectMany(shard => shard.Nodes).Distinct().Count());
        ShouldServe(saved);
    }

    [Fact, Gate]
    public void Restore_from_brings_them_back()
    {
        var saved = BackUpThreeShards();

        Begin(ByRange(3), from => new() { RestoreFrom = from });

        ShouldServe(saved);
    }

    [Theory, Gate]
    [InlineData(GroupLevel.Backups)]
    [InlineData(GroupLevel.Newest)]
    public void Another_node_continues_a_restore_that_was_killed_before_it_closed_the_new_shards(int level)
    {
        var saved = BackUpThreeShards();
        Begin(AtLevel(level, ByRange(3)));
        _ = Restore();
        Cluster.Simulation.RunUntil(() => Map.Shards.Count > 1, TimeSpan.FromMinutes(1));
        Cluster["n1"].Start();
        Cluster.Wait(10);

        Cluster.Await(Restore(at: "n2"));

        ShouldServe(saved);
    }

    [Fact, Gate]
    public void A_backup_without_boundaries_is_divided_by_size()
    {
        var value = new string('x', 60_000);
        string[] keys = [.. Enumerable.Range(10, 30).Select(i => $"k{i}")];
        Begin(ByRange(3));
        Array.ForEach(keys, key => Put("orders", key, value));
        Cluster.Await(BackUp());
        var manifest = OnlyManifest();
        Bucket.Files[manifest.Path] = (manifest with { Parts = [manifest.Parts[0] with { Boundaries = null }] }).Encode(new([]));
        Begin(ByRange(3, splitAbove: 1 << 20));
        Cluster.Await(Cluster["n1"].Admin.SetBalanceAsync(isOn: false));

        Cluster.Await(Restore());

        Assert.Equal(3, Map.Shards.Count);
        Assert.All(keys, key => Assert.Equal(value, Get("orders", key)));
    }

    private static SimSettings ByRange(int nodes, long splitAbove = 512 << 20)
    {
        var settings = SimSettings.Of(nodes).WithKeyspace("orders", shards: 0);
        return settings with { Keyspaces = [settings.Keyspaces[0] with { IsSorted = true, SplitAboveBytes = splitAbove }] };
    }

    private Manifest OnlyManifest()
    {
        var (path, file) = Bucket.Files.Single(each => each.Key.EndsWith(".json", StringComparison.Ordinal));
        return Manifest.Decode(path, file, new BackupCipher(Bucket.Key));
    }

    private List<string> BackUpThreeShards()
    {
        Begin(ByRange(3));
        Cluster.Write("saved");
        foreach (var shard in (string[])["orders.s1", "orders.s2"])
        {
            Cluster.Await(Cluster["n1"].Admin.SplitAsync(new GroupId(shard)));
            Cluster.Wait(3);
        }

        Cluster.Await(BackUp());
        Assert.Equal(3, Boundaries.Count);
        return Boundaries;
    }

    private void ShouldServe(List<string> boundaries)
    {
        Cluster.ShouldRead("saved");
        Assert.Equal(boundaries, Boundaries);
        Cluster.Write("later");
        Cluster.Await(Cluster["n2"].Admin.MergeAsync(Map.Shards[^1].Group));
        Cluster.ShouldRead("later");
    }
}
