using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>Four shipped nodes in a simulation, with a group on the first three and a keyspace with one shard.</summary>
/// <remarks>Use it inside <c>Task.Run</c>. Without a synchronization context, tasks continue on the simulation's thread.</remarks>
internal sealed class SimulatedCluster : IDisposable
{
    public static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3"), new("n4")];
    public static readonly GroupId Group = new("stock");
    public static readonly GroupId FirstShard = new("orders.s1");

    private readonly Dictionary<NodeId, ClusterNode> _nodes = [];

    public SimulatedCluster()
    {
        Simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        var group = new GroupSettings { Id = Group, InitialMembers = Names[..3], StateMachine = () => new KeyValueMachine() };
        var keyspace = new KeyspaceSettings { Name = "orders", Shards = 1, Nodes = Names, StateMachine = () => new KeyValueMachine() };
        GroupSettings[] groups = [group, ReplicatedRegister.GroupOn(ShardMaps.Group, Names[..3])];
        foreach (var name in Names)
        {
            Simulation.AddNode(name.Value, context =>
                (_nodes[name] = SimGroup.Run(Simulation, context, Names, groups, GroupLevel.Newest)).AddKeyspace(keyspace));
        }

        Simulation.RunFor(TimeSpan.FromSeconds(10));
    }

    public Simulation Simulation { get; } = new(seed: 1, new SimGroupOptions().Apply());

    /// <summary>The operations at n4, which has no replica of <see cref="Group"/>.</summary>
    public IClusterAdmin Admin => this[Names[3]].Admin;

    public ClusterNode this[NodeId node] => _nodes[node];

    public ReplicaStatus PrimaryOf(GroupId group) => Await(Admin.StatusAsync(group)).Single(replica => replica.Role is ReplicaRole.Primary);

    public void Await(Task task)
    {
        Simulation.RunUntil(() => task.IsCompleted, TimeSpan.FromMinutes(2));
        task.GetAwaiter().GetResult();
    }

    public T Await<T>(Task<T> task)
    {
        Await((Task)task);
        return task.GetAwaiter().GetResult();
    }

    public void Fails(Outcome outcome, string words, Task task)
    {
        var failure = Assert.Throws<OperationFailedException>(() => Await(task));
        Assert.Contains(words, failure.Message, StringComparison.Ordinal);
        Assert.Equal(outcome, failure.Outcome);
    }

    public void Dispose() => Simulation.Dispose();
}
