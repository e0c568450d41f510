using System.Text;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.Tests.BackupTests;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.ShardingTests;

public sealed class MergedTokenTests : BackupStory
{
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    [Fact, Gate]
    public void Tokens_that_a_merge_brings_expire_although_the_shard_has_found_their_times_empty()
    {
        Begin(SimSettings.Of(3).WithKeyspace("orders", shards: 2, group => group with { TokenRetention = Retention }));
        Cluster.Await(Cluster["n1"].Admin.SetBalanceAsync(isOn: false));
        var map = Cluster["n2"].Node.Balancers.Single().Keyspace.Map!;
        var keys = Enumerable.Range(0, 20).Select(i => $"k{i}").ToLookup(key => map.Find(map.Order.PlaceOf(Encoding.UTF8.GetBytes(key))));
        var (stays, moves) = (keys[0].First(), keys[1].First());
        Increment(stays, "old");
        Assert.Equal([1, 2, 3], Increment(moves, "old"));
        Cluster.Wait(2 * Retention.TotalSeconds);
        Increment(stays, "busy");       // only this shard expires tokens, and remembers that no old one is left

        Cluster.Await(Cluster["n1"].Admin.MergeAsync(map.Shards[1].Group));
        Increment(stays, "merged");

        Assert.Equal([4, 5, 6], Increment(moves, "old"));
        Assert.Equal([4, 5, 6], Increment(stays, "busy"));
    }

    private List<long> Increment(string key, string token) =>
    [
        .. Enumerable.Range(0, 3)
            .Select(i => Cluster.Await(Keys("orders").TryIncrementAsync(key, token: Encoding.UTF8.GetBytes($"{token} {i}"))).Number),
    ];
}
