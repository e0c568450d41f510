using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.ShardingTests;

public sealed class LogBudgetTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(0, 192)]
    [InlineData(24, 8)]
    [InlineData(1_000, 4)]
    public void Shards_have_equal_parts_down_to_a_least_one(int shards, long part) => Assert.Equal(part * MiB, LogBudget.ShareOf(shards));

    [Theory, Gate]
    [InlineData(48, false, true)]
    [InlineData(48, true, false)]
    [InlineData(3, false, false)]
    public void A_shard_among_many_cuts_its_log_earlier_unless_it_has_a_limit_of_its_own(int shards, bool hasLimit, bool isCut)
    {
        var settings = SimSettings.Of(1).WithKeyspace("orders", shards, g => hasLimit ? g with { LogLimitBytes = 16 * MiB } : g) with
        {
            Parts = parts => parts with { Disk = parts.Disk! with { Memory = new MemoryBudget(1024 * MiB) } },
        };
        using var cluster = new SimCluster(1, settings).Begin();
        var client = new KeyValueClient(cluster["n1"].Node.Balancers[0].Keyspace.Keys);

        for (var i = 0; i < 100; i++)
            Assert.Equal(Outcome.Ok, cluster.Await(client.TryPutAsync("one"u8.ToArray(), new byte[60_000])).Outcome);
        cluster.Wait(3);

        var bytes = cluster["n1"].Machine.Disk.Scan(Table.Log, [], null).Sum(entry => (long)entry.Value.Length);
        Assert.InRange(bytes, isCut ? MiB : 5 * MiB, isCut ? 4 * MiB : 7 * MiB);
    }
}
