using System.Buffers;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Akka.Actor;

namespace Actors.Tests.ReplicationTests;

/// <summary>The directory records the accepted losses of its groups. Their state machines must hear of them too.</summary>
public sealed class DirectedLossTests
{
    private static readonly NodeId[] Nodes = [new("n1"), new("n2"), new("n3")];
    private static readonly GroupId Id = new("own");
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(Protocol.Chain)]
    [InlineData(Protocol.PrimaryBackup)]
    public void A_state_machine_hears_of_a_loss_once_and_before_the_next_command(Protocol protocol)
    {
        using var simulation = new Simulation(seed: 1, new SimGroupOptions().Apply());
        simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        var group = new GroupSettings
        {
            Id = Id,
            InitialMembers = Nodes[..2],
            Protocol = protocol,
            Authority = ViewAuthority.Directory,
            StateMachine = () => new LossCounter(),
        };
        GroupSettings[] groups = [group, DirectoryMachine.Group(Nodes)];
        foreach (var node in Nodes)
            simulation.AddNode(node.Value, context => SimGroup.Run(simulation, context, Nodes, groups, GroupLevel.Newest));
        Assert.Equal(0, Losses());
        simulation.Node(Nodes[1]).Crash();
        simulation.RunFor(TimeSpan.FromSeconds(10));        // n1 is the whole view now
        simulation.Node(Nodes[0]).Crash();
        simulation.Node(Nodes[1]).Restart();
        simulation.RunFor(TimeSpan.FromSeconds(10));

        var last = new LogOnDisk(simulation.Node(Nodes[1]), new GroupKeys(Id)).Last.Position;
        Assert.Equal("", Ask<string>(done => new ForReplica(Id, new AcceptLoss(last, done))));
        simulation.Node(Nodes[0]).Restart();

        Assert.Equal(1, Losses());
        simulation.Node(Nodes[1]).Crash();
        simulation.Node(Nodes[1]).Restart();
        simulation.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(1, Losses());

        int Losses() => Ask<GroupReply>(done => new ForClient(Id, new Submit(new byte[1], default, Limit, done))).Payload.Span[0];

        T Ask<T>(Func<Action<T>, object> request)
        {
            var answers = new List<T>();
            simulation.Node(Nodes[1]).Actor(ReplicationNode.Name).Tell(request(answers.Add), ActorRefs.NoSender);
            simulation.RunUntil(() => answers.Count > 0, 2 * Limit);
            return answers[0];
        }
    }

    private sealed class LossCounter : IStateMachine, ILossAware
    {
        private static readonly byte[] Key = [1];

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            Query(command, context.State, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => reply.Write(state.Get(Key) ?? [0]);

        public void OnAcceptedLoss(ApplyContext context) => context.State.Put(Key, [(byte)((context.State.Get(Key)?[0] ?? 0) + 1)]);
    }
}
