using System.Buffers;
using Actors.Clustering;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Replication;
using Actors.TestKit;

namespace Actors.Museum;

/// <summary>Five simulated members with the shipped renewers. The first three hold the journal.</summary>
/// <remarks>Akka.Cluster is a model: its members see a join or a removal at once, but the removed member never does.</remarks>
internal sealed class SimRoster
{
    public static readonly NodeId[] Nodes = [new("n1"), new("n2"), new("n3"), new("n4"), new("n5")];
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private static readonly GroupId Journal = new("persistence");

    private readonly Simulation _simulation;
    private readonly Dictionary<NodeId, SimRun> _runs = [];     // the latest of each node
    private readonly Dictionary<string, SeenMember> _cluster = [];
    private readonly Dictionary<(NodeId Port, NodeId EvictionPolicy), TimeSpan> _forged = [];     // until when a port seems to refuse

    public SimRoster(Simulation simulation)
    {
        _simulation = simulation;
        simulation.World.FailsOnDivergence = true;
        simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        simulation.Always("An Evicted Member Has No Lease", WhoIsEvictedWithLease);
        simulation.Always("No Successor Beside A Lease", WhoHasSuccessorBesideLease);
        foreach (var node in Nodes)
            simulation.AddNode(node.Value, Start);
    }

    /// <summary>The runs with a committed verdict.</summary>
    public HashSet<string> Evicted { get; } = [];

    /// <summary>The nodes that found an Akka cluster of their own at their next start.</summary>
    public HashSet<NodeId> Loners { get; } = [];

    /// <summary>The node that has last answered a read.</summary>
    public NodeId Primary { get; private set; }

    public SimRun this[NodeId node] => _runs[node];

    public bool AllServe() => _runs.Values.All(run => run.IsAlive && run.Gates.Singletons.IsOpen && run.Renewer.Roster is not null);

    public void ForgeRefusals(NodeId node, NodeId[] judges, TimeSpan duration) =>
        Array.ForEach(judges, judge => _forged[(node, judge)] = _simulation.Now + duration);

    public void Restart(NodeId id)
    {
        var node = _simulation.Node(id);
        if (node.IsUp)
            node.Crash();
        node.Restart();
    }

    /// <summary>Restarts each removed run that no member has known, as an operator must. Such a run is a second Akka cluster.</summary>
    public void RestartOrphans()
    {
        foreach (var node in Nodes.Where(node => !this[node].All.Keys.Any(_cluster.ContainsKey)).ToList())
            Restart(node);
    }

    /// <summary>Akka downs and removes a member, with or without a verdict.</summary>
    public void Remove(string run)
    {
        if (!_cluster.ContainsKey(run))
            return;
        _runs.Values.FirstOrDefault(each => each.Self == run)?.All = new Dictionary<string, SeenMember>(_cluster);
        _cluster.Remove(run);
        foreach (var member in Members())
            member.Renewer.OnDropped(run, hasCall: true);
    }

    private IEnumerable<SimRun> Members() => _runs.Values.Where(run => run.IsAlive && _cluster.ContainsKey(run.Self));

    private string? WhoIsEvictedWithLease()
    {
        foreach (var run in _runs.Values)
        {
            if (run.HasLease && Evicted.Contains(run.Self))
                return run.Self;
        }

        return null;
    }

    private string? WhoHasSuccessorBesideLease()
    {
        foreach (var run in _runs.Values)
        {
            if (ReferenceEquals(run.All, _cluster) || !run.HasLease)
                continue;
            if (Members().FirstOrDefault(each => each.Gates.Singletons.IsOpen) is { } other)
                return $"{run.Self} has a lease, while the coordinator on {other.Self} can give its shards away";
        }

        return null;
    }

    private void Start(SimNodeContext context)
    {
        var journal = new GroupSettings { Id = Journal, InitialMembers = Nodes[..3], StateMachine = () => new Watched(this, context.Id) };
        var node = SimGroup.Run(_simulation, context, Nodes, [journal.Validated()], GroupLevel.Newest);
        SimParts.PassHints(context, node);
        if (_runs.TryGetValue(context.Id, out var earlier))
            Remove(earlier.Self);
        var members = Loners.Remove(context.Id) ? [] : _cluster;
        var run = _runs[context.Id] = new SimRun(this, context) { All = members };
        members[run.Self] = new SeenMember(HasCall: true, IsJoining: false);
        node.Jobs.Start("keep the lease", _ => KeepLeaseAsync(run, node, context));
    }

    private async Task KeepLeaseAsync(SimRun run, ClusterNode node, SimNodeContext context)
    {
        var (renewer, time) = (run.Renewer, new SimTime(context));
        var reader = node.SeparateClientOf(Journal, "roster", renewer.Times.Client);
        var writer = node.SeparateClientOf(Journal, "motions", renewer.Times.Client);
        for (; !renewer.HasEnded; await Task.Delay(renewer.Pause, time).ConfigureAwait(false))
        {
            var reply = await reader.ReadAsync(renewer.Ask(), AdaptiveTimeout.LongestLease).ConfigureAwait(false);
            foreach (var command in reply.Outcome is Outcome.Ok ? renewer.OnAnswer(reply.Payload) : [])
                _ = writer.SubmitAsync(command.ToCommand(), AdaptiveTimeout.LongestLease);
            foreach (var verdict in renewer.Roster?.Verdicts ?? [])
                Remove(verdict.Run);
        }

        // A service manager starts an evicted process again.
        _simulation.After(TimeSpan.FromSeconds(1), () =>
        {
            if (run.IsAlive)
                Restart(context.Id);
        });
    }

    /// <summary>One start of a member.</summary>
    internal sealed class SimRun : IMembers
    {
        private readonly SimRoster _roster;
        private readonly SimNodeContext _context;
        private readonly Dictionary<string, TimeSpan> _refusals = [];

        public SimRun(SimRoster roster, SimNodeContext context)
        {
            (_roster, _context, Self, Gates) = (roster, context, $"{context.Id}#{context.Life}", new Gates(context.Clock));
            Renewer = new LeaseRenewer(this, Gates, context.Clock, Timeout);
        }

        public string Self { get; }

        public Gates Gates { get; }

        public LeaseRenewer Renewer { get; }

        public required IReadOnlyDictionary<string, SeenMember> All { get; set; }

        public TimeSpan Margin => TimeSpan.FromSeconds(7);

        public bool HoldsJournal => All.Keys.Select(NodeOf).Intersect(Nodes[..3]).Count() > 1;

        public bool IsAlive => _context.Node.CurrentLife?.Number == _context.Life;

        public bool HasLease => IsAlive && Gates.Entities.IsOpen;

        public bool IsUnheard(string run) => !Reaches(NodeOf(run));

        public TimeSpan? RefusesSince(string run)
        {
            var node = NodeOf(run);
            var isDead = _roster[node].Self != run || !_roster[node].IsAlive;
            if ((isDead && Reaches(node)) || _roster._simulation.Now < _roster._forged.GetValueOrDefault((node, _context.Id)))
                return _refusals[run] = _refusals.GetValueOrDefault(run, _context.Clock.Elapsed);
            _refusals.Remove(run);
            return null;
        }

        private static NodeId NodeOf(string run) => new(run.Split('#')[0]);

        private bool Reaches(NodeId node)
        {
            var network = _roster._simulation.Network;
            return node == _context.Id || (network.Connects(node, _context.Id) && network.Connects(_context.Id, node));
        }
    }

    /// <summary>The journal, which tells of a verdict as soon as any replica applies it.</summary>
    private sealed class Watched(SimRoster roster, NodeId node) : IStateMachine
    {
        private readonly JournalMachine _journal = new();

        public byte HighestLevel => _journal.HighestLevel;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            _journal.Apply(command, context, reply);
            roster.Evicted.UnionWith(Roster.Read(context.State.Annex).Verdicts.Select(verdict => verdict.Run));
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
        {
            roster.Primary = node;
            _journal.Query(query, state, reply);
        }
    }
}
