using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Swarms;
using Actors.TestKit;
using Akka.Actor;

namespace Actors.Testing;

/// <summary>Three simulated nodes with one group of a test's own state machine.</summary>
internal sealed class SimulatedNodes : IDisposable
{
    public static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly GroupId Id = new("own");

    private readonly Dictionary<NodeId, IReplicatedGroup> _clients = [];

    public SimulatedNodes(
        int seed, Protocol protocol, Func<NodeId, IStateMachine> machine, Action<SimNodeContext, IReplicatedGroup>? started = null,
        int level = GroupLevel.Newest)
    {
        Simulation = new Simulation(seed, new SimGroupOptions().Apply() with { FailOn = [] });      // a replica may refuse a level
        Simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var name in Names)
        {
            var group = new GroupSettings { Id = Id, InitialMembers = Names, StateMachine = () => machine(name) };
            GroupSettings[] groups = protocol is Protocol.Chain ? [group with { Protocol = protocol, Authority = ViewAuthority.Directory }, DirectoryMachine.Group(Names)] : [group];
            Simulation.AddNode(name.Value, context =>
            {
                _clients[name] = SimGroup.Run(Simulation, context, Names, groups, level).Connect(Id);
                started?.Invoke(context, _clients[name]);
            });
        }
    }

    public Simulation Simulation { get; }

    public IReplicatedGroup Client(NodeId node) => _clients[node];

    public ReplicaStatus Status(NodeId node)
    {
        IReadOnlyList<ReplicaStatus>? statuses = null;
        Simulation.Node(node).Actor(ReplicationNode.Name).Tell(new ForClient(Id, new CollectStatus(TimeSpan.FromSeconds(1), all => statuses = all)), ActorRefs.NoSender);
        Simulation.RunUntil(() => statuses is not null, Limit);
        return statuses!.Single(status => status.Node == node);
    }

    public T Await<T>(Task<T> task)
    {
        Simulation.RunUntil(() => task.IsCompleted, Limit);
        return task.GetAwaiter().GetResult();
    }

    public void Dispose() => Simulation.Dispose();
}
