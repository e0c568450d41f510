using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Sharding;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>The clients of a keyspace and of its groups, on a simulated node without replicas.</summary>
internal sealed class OutsideNode
{
    private readonly Simulation _simulation;
    private readonly SimNodeContext _context;
    private readonly IReadOnlyList<NodeId> _nodes;
    private readonly Dictionary<GroupId, IActorRef> _clients = [];

    /// <param name="simulation">The run.</param>
    /// <param name="context">The node.</param>
    /// <param name="settings">The keyspace.</param>
    /// <param name="hasCopies">True when the node keeps near copies.</param>
    /// <param name="delayMs">Draws how late a user's request leaves.</param>
    public OutsideNode(Simulation simulation, SimNodeContext context, KeyspaceSettings settings, bool hasCopies, Func<int> delayMs)
    {
        (_simulation, _context, _nodes, Peers, Time) = (simulation, context, settings.Nodes, new EchoingPeers(context), new SimTime(context));
        Table = new ShardMapTable(Group(ShardMaps.Group), settings.Name);
        Keyspace = new Keyspace(settings.Name, settings.Order, id => new LateGroup(Group(id), delayMs, Time), TimeSpan.FromSeconds(10)) { Time = Time, Holds = _ => !hasCopies };
    }

    public EchoingPeers Peers { get; }

    public TimeProvider Time { get; }

    public ShardMapTable Table { get; }

    public Keyspace Keyspace { get; }

    /// <summary>For commands, queries and watches.</summary>
    public IReplicatedGroup Group(GroupId id) => new SimGroupClient(id, SenderTo(id));

    /// <summary>For an operator's requests.</summary>
    public GroupHandle Handle(GroupId id) => new(id, SenderTo(id), SenderTo(id)) { Time = Time, Continuations = TaskCreationOptions.None };

    /// <summary>Reads the map from time to time.</summary>
    public async Task FollowMapAsync()
    {
        for (var pause = TimeSpan.FromMilliseconds(300 + _context.Random.Next(5_000)); ; await Task.Delay(Keyspace.Map is null ? pause / 10 : pause, Time).ConfigureAwait(false))
            await ReadMapAsync().ConfigureAwait(false);
    }

    public async Task ReadMapAsync()
    {
        try
        {
            Keyspace.Open(await Table.ReadAsync().ConfigureAwait(false));
        }
        catch (OperationFailedException e)
        {
            _simulation.Note($"{_context.Id} cannot read the map: {e.Message}");
        }
    }

    private Action<object> SenderTo(GroupId id)
    {
        if (!_clients.TryGetValue(id, out var client))
            _clients[id] = client = _context.ActorOf(GroupClient.Props(id, _nodes, default, Peers, _context.Clock, new ClientSettings()), $"c-{id}");
        return message => client.Tell(Peers.Watched(message), ActorRefs.NoSender);
    }
}
