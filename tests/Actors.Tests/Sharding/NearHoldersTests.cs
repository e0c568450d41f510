using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ShardingTests;

/// <summary>Three nodes of one region that share their near copies, in virtual time. The shard is in another region.</summary>
public sealed class NearHoldersTests : IDisposable
{
    private static readonly NodeId[] Region = [new("n1"), new("n2"), new("n3")];
    private static readonly string[] Keys = [.. Enumerable.Range(0, 20).Select(i => $"paper/{i}")];
    private static readonly TimeSpan RoundTrip = 3 * NearHolders.Silence;

    private readonly Simulation _simulation = new(1, new SimGroupOptions().Apply(null));
    private readonly Dictionary<NodeId, KeyValueClient> _clients = [];
    private readonly List<NodeId> _fetches = [];

    public NearHoldersTests()
    {
        var map = ShardMap.Found(new KeyspaceSettings { Name = "articles", Shards = 1, Nodes = [new NodeId("far")], StateMachine = () => new KeyValueMachine() });
        var shard = new AppliedGroup(new ShardMachine(() => new KeyValueMachine(), PlaceRange.All, map.Order));
        var home = new Keyspace("articles", map.Order, _ => shard, TimeSpan.FromSeconds(5));
        home.Open(map);
        foreach (var key in Keys)
            new KeyValueClient(home.Keys).TryPutAsync(key, key).GetAwaiter().GetResult();
        _simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in Region)
        {
            _simulation.AddNode(node.Value, context =>
            {
                var keyspace = new Keyspace(
                    "articles", map.Order, id => Handle(id, message => Answer(context, shard, message)), home.Timeout)
                {
                    Time = new SimTime(context),
                    Holds = _ => false,
                };
                keyspace.Open(map);
                var holders = context.ActorOf(NearHolders.Props(keyspace, context.Id, Region, context.Peers), ReplicationNode.Name);
                var holder = Handle(new GroupId(keyspace.Name), message => holders.Tell(message, Akka.Actor.ActorRefs.NoSender));
                keyspace.AskHolder = (query, timeout) => holder.TryQueryAsync(query, ReadMode.Near, timeout);
                _clients[node] = new KeyValueClient(keyspace.Keys);
            });
        }
    }

    public void Dispose() => _simulation.Dispose();

    [Fact]
    public void A_region_fetches_each_key_once_although_a_fetch_takes_long()
    {
        Read(Region[0]);        // the holders begin to follow the changes
        _fetches.Clear();
        foreach (var node in Region)
            Assert.Equal(Keys, Read(node).Select(got => got.Value.ToText()));
        Assert.Equal(Keys.Length, _fetches.Count);
        Assert.Equal(Region, _fetches.Distinct().Order());
    }

    [Fact]
    public void Other_nodes_fetch_the_keys_of_a_holder_that_is_down_until_it_is_back()
    {
        Read(Region[0]);
        var held = _fetches.Count(node => node == Region[2]);
        Read(Region[0]);
        _fetches.Clear();
        _simulation.Node(Region[2]).Crash();
        Assert.Equal(Keys, Read(Region[0]).Select(got => got.Value.ToText()));
        Assert.Equal(Keys, Read(Region[0], NearHolders.Silence / 2).Select(got => got.Value.ToText()));
        Assert.Equal(held, _fetches.Count);

        _simulation.Node(Region[2]).Restart();
        _simulation.RunFor(NearHolders.PassOver);
        Read(Region[0]);
        Assert.Equal(held, _fetches.Count(node => node == Region[2]));
    }

    [Fact]
    public void A_read_ends_at_its_time_out_while_the_holder_still_fetches()
        => Assert.Contains("n2 holds this region's copy of the key, and has not answered in time", Read(Region[0], RoundTrip / 2).Select(got => got.Error));

    private static Replication.Client.GroupHandle Handle(GroupId id, Action<object> send) =>
        new(id, send, send) { Continuations = TaskCreationOptions.None };

    // No key changes, so a watch gets nothing.
    private void Answer(SimNodeContext context, AppliedGroup shard, object message)
    {
        (message as AskRevision)?.Complete(long.MaxValue);
        if (message is not Replication.Client.Query query)
            return;
        if (query.Content.Span[0] == ShardRequest.InSpace)
            _fetches.Add(context.Id);
        context.After(RoundTrip, () => query.Complete(shard.TryQueryAsync(query.Content).GetAwaiter().GetResult()));
    }

    private GetResult[] Read(NodeId node, TimeSpan? timeout = null)
    {
        Task<GetResult[]>? reads = null;
        _simulation.After(TimeSpan.FromMilliseconds(10), () => reads = Task.WhenAll(Keys.Select(key => _clients[node].TryGetAsync(Encoding.UTF8.GetBytes(key), ReadMode.Near, timeout))));
        _simulation.RunUntil(() => reads is { IsCompleted: true }, TimeSpan.FromSeconds(10));
        return reads!.GetAwaiter().GetResult();
    }
}
