using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.ShardingTests;

/// <summary>A position or revision that nobody has reached is refused. One that only this node has not reached is served.</summary>
public sealed class FuturePositionTests : IDisposable
{
    private readonly SimCluster _cluster = new SimCluster(seed: 1, SimSettings.Of(3).WithKeyspace("users", shards: 2)).Begin();

    private Keyspace Users => _cluster["n1"].Node.Balancers[0].Keyspace;

    public void Dispose() => _cluster.Dispose();

    [Theory, Gate]
    [InlineData(1_000, 0, 2), InlineData(1_000, 0, 3), InlineData(0, 1_000, 2)]
    public void A_watch_refuses_a_position_from_the_future(int versionsAhead, int revisionsAhead, int shards)
    {
        var present = WatchPosition.Parse(_cluster.Await(Users.PositionAsync(default)), "users");
        var progress = new ShardProgress(present.Shards.Min(shard => shard.Index) + revisionsAhead);
        var future = new WatchPosition(present.Version + versionsAhead, [.. Enumerable.Repeat(progress, shards)]);

        var refusal = Assert.Throws<CompactedException>(() => _cluster.Await(FirstKeyAsync(Users, future.Write("users"))));

        Assert.Contains("is of another history", refusal.Message);
    }

    [Fact, Gate]
    public void A_client_with_an_old_map_resumes_at_a_position_from_after_a_split()
    {
        var pod = new SimClientNode(_cluster, "pod", () => ["n1"]);
        _cluster.Wait(1);
        var atClient = pod.Client.Node.Replication.Keyspace("users");
        _cluster.Await(atClient.PositionAsync(default));
        _cluster.Await(Users.SplitAsync(Users.Shards[0]));
        _cluster.Wait(5);
        var position = _cluster.Await(Users.PositionAsync(default));
        _cluster.Await(new KeyValueClient(Users.Keys).TryPutAsync("ann", "1"));

        Assert.NotEqual(Users.Shards.Count, atClient.Shards.Count);
        Assert.Equal("ann", _cluster.Await(FirstKeyAsync(atClient, position)));
    }

    [Theory, Gate]
    [InlineData(ReadMode.Stale), InlineData(ReadMode.Near), InlineData(ReadMode.Linearizable)]
    public void A_read_refuses_a_revision_from_the_future(ReadMode mode)
    {
        var keys = new KeyValueClient(Users.Keys);
        var revision = _cluster.Await(keys.TryPutAsync("ann", "1")).Revision;

        var (reached, future) = (Read(revision), Read(revision + 1_000));

        Assert.Equal((Outcome.Ok, revision), (reached.Outcome, reached.Revision));
        Assert.Equal((Outcome.Failed, false), (future.Outcome, future.Found));
        Assert.Contains($"for this key, not {revision + 1_000}: at-least needs", future.Error);

        GetResult Read(long atLeast) => _cluster.Await(keys.TryGetRecentAsync("ann"u8.ToArray(), mode, atLeast));
    }

    private static async Task<string> FirstKeyAsync(IKeyspace keyspace, string position)
    {
        await foreach (var (change, _) in keyspace.WatchAsync(default, position).ConfigureAwait(false))
        {
            if (!change.IsPosition)
                return change.Key.ToText();
        }

        return "";
    }
}
