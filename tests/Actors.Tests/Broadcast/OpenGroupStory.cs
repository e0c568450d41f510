using System.Text;
using Actors.Broadcast;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.TestKit;
using Akka.Actor;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>A simulated broadcast group in a cluster whose nodes come and go. The register is on a node that stays.</summary>
internal sealed class OpenGroupStory : IDisposable
{
    public static readonly NodeId Keeper = new("keeper");

    private readonly BroadcastSettings _settings;
    private readonly Dictionary<NodeId, (IBroadcastGroup Group, BroadcastMoves Moves)> _running = [];
    private readonly Dictionary<NodeId, ListState> _states = [];
    private IReadOnlyList<NodeId> _nodes = [Keeper];
    private NodeId[] _leaving = [];
    private NodeId[] _dead = [];
    private int _sent;

    public OpenGroupStory(int seed, BroadcastSpec spec, int founders = 3)
    {
        Simulation = new Simulation(seed, new SimBroadcastOptions { Observer = m => OnSent(m) }.Apply());
        Simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        NodeId[] members = [.. Enumerable.Range(1, founders).Select(N)];
        _settings = new() { Id = new("news"), Members = members, MayJoin = [], IsOpen = true, Spec = spec };
        Checker = new BroadcastChecker(Simulation, spec, _settings.Members);
        Simulation.AddNode(Keeper.Value, Start);
    }

    public Simulation Simulation { get; }

    public BroadcastChecker Checker { get; }

    /// <summary>The last view of which a node has told.</summary>
    public GroupView? View { get; private set; }

    public int MostMembers { get; private set; }

    public int LastDigestLength { get; private set; }

    /// <summary>All reasons for which rounds have waited.</summary>
    public HashSet<string> Reasons { get; } = [];

    /// <summary>The least incarnation of the nodes that start from now on.</summary>
    public long LeastIncarnation { get; set; }

    public BroadcastMoves MovesAt(NodeId node) => _running[node].Moves;

    public IBroadcastGroup GroupAt(NodeId node) => _running[node].Group;

    public void Add(params int[] nodes)
    {
        _nodes = [.. _nodes, .. nodes.Select(N)];
        foreach (var node in nodes)
            Simulation.AddNode(N(node).Value, Start);
        Run(2);
    }

    /// <summary>Each member that is up broadcasts twice a second.</summary>
    public void Run(double seconds)
    {
        for (var i = 0; i < 2 * seconds; i++)
        {
            foreach (var node in (View?.Nodes ?? []).Select(Simulation.Node).Where(node => node.IsUp))
            {
                var text = $"message {++_sent}";
                Checker.OnBroadcast(node.Id, node.CurrentLife!.Number, text);
                var request = new BroadcastRequest(Encoding.UTF8.GetBytes(text), (result, id) => Checker.OnResult(text, result, id));
                node.Actor(BroadcastNode.Name).Tell(new ForParticipant(_settings.Id, request), ActorRefs.NoSender);
            }

            Simulation.RunFor(TimeSpan.FromSeconds(0.5));
        }
    }

    public void Crash(params int[] nodes) => Array.ForEach(nodes, node => Simulation.Node(N(node)).Crash());

    public void Restart(params int[] nodes)
    {
        Crash(nodes);
        Array.ForEach(nodes, node => Simulation.Node(N(node)).Restart());
    }

    /// <summary>The nodes begin to leave. Those that are down count as dead.</summary>
    public void Leave(params int[] nodes) =>
        (_leaving, _dead) = ([.. nodes.Select(N)], [.. nodes.Select(N).Where(node => Simulation.Find(node) is not { IsUp: true })]);

    /// <summary>Turns the nodes off as soon as the register has none of them.</summary>
    public void Decommission(params int[] nodes)
    {
        Leave(nodes);
        var limit = Simulation.Now + TimeSpan.FromMinutes(2);
        while (_leaving.Any(node => Await(() => MovesAt(Keeper).AgreedGroupsWithAsync(node)).Count > 0))
        {
            Assert.True(Simulation.Now < limit, string.Join('\n', Reasons));
            Run(0.5);
        }

        Crash([.. nodes.Where(node => !_dead.Contains(N(node)))]);
        (_nodes, _leaving, _dead) = ([.. _nodes.Except(_leaving)], [], []);
    }

    public T Await<T>(Func<Task<T>> start)
    {
        Task<T>? task = null;
        Simulation.After(TimeSpan.Zero, () => task = start());
        Simulation.RunUntil(() => task is { IsCompleted: true }, TimeSpan.FromMinutes(1));
        return task!.GetAwaiter().GetResult();
    }

    /// <summary>Checks that so many members have a whole view and the same state, and that each delivers what the others send.</summary>
    public void ShouldWork(int members, bool hasBegunAgain = false)
    {
        Run(5);
        Simulation.RunFor(TimeSpan.FromSeconds(15));
        Checker.Members = View!.Nodes;
        Assert.Equal(members, View.Members.Count);
        foreach (var node in View.Nodes)
        {
            var known = Await(_running[node].Group.MembersAsync);
            Assert.Equal((View.Number, true), (known.Number, known.IsWhole));
            Assert.Null(_states[node].OutOfTurn);
            Assert.Equal(_states[View.Nodes[0]].Messages.Order(), _states[node].Messages.Order());
            Assert.Empty(View.Members.Except(_states[node].Messages.Select(id => id.Origin)));
        }

        if (!hasBegunAgain)
            Assert.Null(Checker.Lacking());
    }

    public void Dispose() => Simulation.Dispose();

    private void OnSent(BroadcastMessage message)
    {
        if (message is Digest digest)
            LastDigestLength = digest.Extents.Count;
        if (message is not Hello { View: { } view } || view.Number <= View?.Number)
            return;
        foreach (var node in (View?.Nodes ?? []).Except(view.Nodes))
            Checker.OnRemoved(node);
        (View, MostMembers) = (view, Math.Max(MostMembers, view.Members.Count));
    }

    private void Start(SimNodeContext context)
    {
        var parts = SimParts.Of(context, [.. new[] { Keeper, context.Id }.Distinct()]) with { Disk = SimParts.DiskOf(Simulation, context) };
        var node = new DiskNode(parts, [ReplicatedRegister.GroupOn(ReplicatedRegister.Views, [Keeper])]);
        var environment = new BroadcastEnvironment
        {
            Start = LeastIncarnation,
            Node = context.Id,
            Peers = context.Peers,
            Clock = context.Clock,
            Seed = context.Random.Next(),
            Views = new ReplicatedRegister(node.Replicas, ReplicatedRegister.Views),
            ClusterNodes = () => _nodes,
            Continuations = parts.Continuations,
        };
        var (handle, actor) = BroadcastHandle.Start(context.ActorOf, environment,
        [
            _settings with { State = () => _states[context.Id] = new ListState(Simulation) },
            new BroadcastSettings { Id = new GroupId("fixed"), Members = [Keeper], IsOpen = true },
        ]);
        var listen = new Listen(0, Checker.Begin(context.Id, context.Life).OnDelivered, (_, _) => Assert.Fail("the listener is late"));
        actor.Tell(new ForParticipant(_settings.Id, listen), ActorRefs.NoSender);
        var moves = new BroadcastMoves(handle, parts.Time);
        _running[context.Id] = (handle.Group(_settings.Id), moves);
        node.Jobs.Repeat("move", TimeSpan.FromSeconds(1), async _ =>
        {
            NodeId[] candidates = [.. _nodes.Skip(1).OrderBy(_ => context.Random.Next())];      // each node prefers other ones
            Reasons.UnionWith(await moves.RoundAsync(_leaving, _dead, candidates, holders: []).ConfigureAwait(false));
        });
    }
}
