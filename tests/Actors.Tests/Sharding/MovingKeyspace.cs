using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Tests.ShardingTests;

/// <summary>The keyspace <c>orders</c>. A test splits and merges its shards. Its groups answer at once.</summary>
internal sealed class MovingKeyspace
{
    private readonly Lock _opening = new();

    public MovingKeyspace()
        : this(new PlaceOrder(1))
    {
    }

    public MovingKeyspace(
        PlaceOrder order, long noteBytes = ChangeNotes.MostBytes, bool isAtNewestLevel = false, Func<IStateMachine>? machine = null)
    {
        NodeId[] nodes = [new("n0"), new("n1"), new("n2")];
        var settings = new KeyspaceSettings
        {
            Name = "orders",
            ShardKeyParts = order.Parts,
            IsSorted = order.IsSorted,
            HasHomes = order.HasHomes,
            Shards = order.IsSorted ? 0 : order.HasHomes ? 3 : 2,
            Copies = 1,
            Nodes = nodes,
            Zones = nodes.ToDictionary(node => node, node => node.Value[1..]),      // the first part of a key is 0, 1 or 2
            StateMachine = () => new KeyValueMachine(),
        }.Validated();
        var (founded, maps) = (ShardMap.Found(settings), new AppliedGroup(new KeyValueMachine()));
        new KeyValueClient(maps).TryPutAsync("orders"u8.ToArray(), founded.Encode()).GetAwaiter().GetResult();
        Table = new ShardMapTable(maps, "orders");
        Keyspace = new Keyspace("orders", order, id => Groups.GetOrAdd(id, NewShard), TimeSpan.FromSeconds(5));
        Keyspace.Refresh = () => Open(Keyspace, Table.ReadAsync().GetAwaiter().GetResult());
        Keyspace.Open(founded);
        Mover = new RangeMover(Table, Keyspace.Group, TimeProvider.System, Log.Add);

        AppliedGroup NewShard(GroupId id)
        {
            var inner = machine?.Invoke() ?? new KeyValueMachine();
            var shard = new AppliedGroup(new ShardMachine(() => inner, founded.FoundingRangeOf(id), order, noteBytes));
            if (isAtNewestLevel)
                shard.RaiseLevel(1);
            return shard;
        }
    }

    public Keyspace Keyspace { get; }

    public KeyValueClient Keys => new(Keyspace.Keys);

    public ShardMapTable Table { get; }

    public RangeMover Mover { get; }

    public ConcurrentDictionary<GroupId, AppliedGroup> Groups { get; } = [];

    /// <summary>The lines that the mover has logged.</summary>
    public List<string> Log { get; } = [];

    /// <summary>The client of another node. It learns of a later map only when it asks for one.</summary>
    public Keyspace OpenOnOtherNode(Func<GroupId, IReplicatedGroup> group)
    {
        var other = new Keyspace(Keyspace.Name, Keyspace.Order, group, Keyspace.Timeout);
        other.Refresh = () => Open(other, Keyspace.Map!);
        other.Refresh();
        return other;
    }

    /// <summary>Begins a split or a merge. Returns false when the shard has no neighbour to merge with, or has only one shard key.</summary>
    public async Task<bool> BeginAsync(bool isSplit, int choice)
    {
        var shards = (await Table.ReadAsync()).Shards;
        var shard = shards[choice % shards.Count];
        var middle = isSplit ? await Keyspace.MiddleOfAsync(shard.Group) : null;
        try
        {
            Open(Keyspace, await Table.ChangeAsync(map => isSplit ? map.Split(shard.Group, "orders", shard.Nodes, middle) : map.Merge(shard.Group)));
            return true;
        }
        catch (OperationFailedException e)
        {
            Assert.Contains("only", e.Message, StringComparison.Ordinal);
            return false;
        }
    }

    public async Task ReshapeAsync(bool isSplit, int choice)
    {
        await BeginAsync(isSplit, choice);
        await Mover.RunAsync();
        Assert.DoesNotContain(Log, line => line.Contains("interrupted", StringComparison.Ordinal));
    }

    public async Task SplitAllAsync()
    {
        for (var i = (await Table.ReadAsync()).Shards.Count - 1; i >= 0; i--)
            await ReshapeAsync(isSplit: true, i);
    }

    // In a node, one actor opens all maps. Here the threads of watches do that too.
    private void Open(Keyspace keyspace, ShardMap map)
    {
        lock (_opening)
            keyspace.Open(map);
    }
}
