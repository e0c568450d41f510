using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Akka.Event;

namespace Actors.Tests.ShardingTests;

/// <summary>The start of a keyspace on several nodes, with a table that answers at once.</summary>
public sealed class ShardMapsTests : IDisposable
{
    private readonly Jobs _jobs = new(TimeProvider.System, NoLogger.Instance);
    private readonly AppliedGroup _maps = new(new KeyValueMachine());

    public void Dispose() => _jobs.Stop();

    [Fact]
    public async Task All_nodes_use_the_map_of_the_first()
    {
        var first = Start(Settings);
        Assert.Equal(Outcome.Ok, (await new KeyValueClient(first.Keys).TryPutAsync("a", "1")).Outcome);
        var second = Start(Settings with { Copies = 1, Shards = 0, Nodes = [new NodeId("n1"), new NodeId("n2"), new NodeId("n3")] });
        Assert.Equal(Outcome.Ok, (await new KeyValueClient(second.Keys).TryPutAsync("a", "1")).Outcome);
        Assert.Equal(first.Shards, second.Shards);
    }

    [Fact]
    public async Task A_node_with_other_founding_settings_refuses_requests_and_names_the_setting()
    {
        await new KeyValueClient(Start(Settings).Keys).TryGetAsync("a");
        Assert.Equal(
            "keyspace 'orders': the keyspace was founded with shards = 4, and this node is configured with shards = 5: use the founding value",
            (await new KeyValueClient(Start(Settings with { Shards = 5 }).Keys).TryGetAsync("a")).Error);
        Assert.Equal(
            "keyspace 'orders': the keyspace was founded with shard-key = 0, and this node is configured with shard-key = 1: use the founding value",
            (await new KeyValueClient(Start(Settings with { ShardKeyParts = 1 }).Keys).TryGetAsync("a")).Error);
    }

    [Fact]
    public async Task A_request_ends_when_the_map_is_not_known_in_time()
    {
        var silent = new Replication.Client.GroupHandle(ShardMaps.Group, _ => { }, _ => { });
        var reply = await new KeyValueClient(Start(Settings, silent).Keys).TryGetAsync("a", timeout: TimeSpan.FromMilliseconds(20));
        Assert.Equal((Outcome.Unavailable, "this node has not learned the shards of keyspace 'orders' within 0.02 s: group 'actors.keyspaces' does not answer"), (reply.Outcome, reply.Error));
    }

    private static KeyspaceSettings Settings => new() { Name = "orders", Shards = 4, Copies = 2, Nodes = [new NodeId("n1"), new NodeId("n2")], StateMachine = () => new KeyValueMachine() };

    private Keyspace Start(KeyspaceSettings settings, IReplicatedGroup? maps = null)
    {
        var keyspace = new Keyspace(settings.Name, settings.Order, _ => Shard(), TimeSpan.FromSeconds(30))
        {
            Table = new ShardMapTable(maps ?? _maps, settings.Name),
        };
        new ShardMaps(keyspace, settings, _ => { }, NoLogger.Instance).Start(_jobs);
        return keyspace;

        AppliedGroup Shard() => new(new ShardMachine(settings.StateMachine, PlaceRange.All, settings.Order));
    }
}
