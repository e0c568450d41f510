using System.Buffers;
using Actors.Clustering;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Wire;
using Akka.Cluster;

namespace Actors.Museum;

/// <summary>Five simulated nodes and four client nodes. The first three nodes hold the journal, and the last three another group.</summary>
/// <remarks>
/// Akka.Cluster is a model: its members see a removal at once, but the removed member never does. They see a join at once too,
/// unless <see cref="HasSlowGossip"/> is set.
/// </remarks>
internal sealed class SimRoster : IDisposable
{
    public static readonly NodeId[] Nodes = SimSettings.Names(5), Clients = [new("c1"), new("c2"), new("c3"), new("c4")];
    public static readonly NodeId[] Members = [.. Nodes, .. Clients];
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    public static readonly GroupId Journal = new("persistence");

    /// <summary>A node may stop after an eviction was decided, and before that is committed.</summary>
    private static readonly TimeSpan Noticed = AdaptiveTimeout.LongestLease + Timeout;

    private readonly SimCluster _cluster;
    private readonly Dictionary<NodeId, SimRun> _runs = [];     // the latest of each node
    private readonly Dictionary<string, SeenMember> _first = [];
    private readonly Dictionary<(NodeId Port, NodeId Prober), TimeSpan> _forged = [];     // until when a port seems to refuse
    private readonly HashSet<string> _revoked = [];
    private string? _lostQuorum;
    private string? _halfJoinedJudge;

    public SimRoster(long seed, SimulationOptions? options = null)
    {
        var journal = new GroupSettings { Id = Journal, InitialMembers = Nodes[..3], StateMachine = () => new JournalMachine() };
        var settings = SimSettings.Of(Nodes.Length).WithMembers("orders", Nodes[2..]) with { Parts = SimSettings.WithPatientRoot };
        _cluster = new SimCluster(seed, settings, options);
        _cluster.Started += (member, context) => Start(member.Node, context);
        Simulation.World.FailsOnDivergence = true;
        Simulation.Always("An Evicted Member Has No Lease", WhoIsEvictedWithLease);
        Simulation.Always("No Successor Beside A Lease", WhoHasSuccessorBesideLease);
        Simulation.Always("No Eviction Takes A Quorum", () => _lostQuorum);
        Simulation.Always("A Half-Joined Member Evicts Nobody", () => _halfJoinedJudge);
        foreach (var node in Nodes)
        {
            var watched = journal with { StateMachine = () => new Watched(this, node) };
            _cluster.Add(node.Value, settings with { Groups = [.. settings.Groups, watched] });
        }

        foreach (var name in Clients)
            _ = new SimClientNode(_cluster, name.Value, () => Nodes.Select(node => node.Value), (client, at) => Start(client.Node, at));
    }

    public Simulation Simulation => _cluster.Simulation;

    /// <summary>The runs with a committed verdict.</summary>
    public HashSet<string> Evicted { get; } = [];

    /// <summary>Why each run was evicted, as the first member has seen it.</summary>
    public Dictionary<string, EvictionReason> Reasons { get; } = [];

    /// <summary>The nodes that found an Akka cluster of their own at their next start, whatever the join policy says.</summary>
    public HashSet<NodeId> Loners { get; } = [];

    /// <summary>True lets a run join in two steps, between which only its contact knows it.</summary>
    public bool HasSlowGossip { get; set; }

    /// <summary>The node that has last answered a read.</summary>
    public NodeId Primary { get; private set; }

    public NodeId[] Backups => [.. Nodes[..3].Where(node => node != Primary)];

    public SimRun this[NodeId node] => _runs[node];

    public bool AllServe() => _runs.Count == Members.Length
        && _runs.Values.All(run => run.IsAlive && run.Gates.Singletons.IsOpen && run.Renewer.Roster is not null);

    public void ForgeRefusals(NodeId node, NodeId[] probers, TimeSpan duration) =>
        Array.ForEach(probers, prober => _forged[(node, prober)] = Simulation.Now + duration);

    public bool SeemsToRefuse(NodeId node, NodeId prober) => Simulation.Now < _forged.GetValueOrDefault((node, prober));

    public void Restart(NodeId id)
    {
        var node = Simulation.Node(id);
        if (node.IsUp)
            node.Crash();
        node.Restart();
    }

    /// <summary>The runs through which another one can join. A removed run is left only when its cluster has no living member.</summary>
    public List<SimRun> Seeds()
    {
        var joined = _runs.Values.Where(run => run.IsAlive && !run.Renewer.HasEnded && run.Cluster.Count > 0).ToList();
        joined.RemoveAll(run => run.Contact is not null);
        return joined.FindAll(run => !run.IsRemoved || !joined.Exists(other => !other.IsRemoved && run.All.ContainsKey(other.Self)));
    }

    public void Join(SimRun run, Dictionary<string, SeenMember> cluster)
    {
        RemoveEarlierRuns(run, cluster);
        cluster[run.Self] = new SeenMember(HasCall: true);
        run.Cluster = cluster;
    }

    public void RemoveEarlierRuns(SimRun run, Dictionary<string, SeenMember> cluster)
    {
        foreach (var earlier in cluster.Keys.Where(member => SimRun.NodeOf(member) == SimRun.NodeOf(run.Self)).ToList())
            Remove(earlier, cluster);
    }

    /// <summary>Akka downs and removes the latest run of a node without a verdict.</summary>
    public void Down(NodeId node)
    {
        if (this[node].Contact is null)
            Remove(this[node].Self, this[node].Cluster);
    }

    public void Remove(string run, Dictionary<string, SeenMember> cluster, EvictionCause? cause = null)
    {
        if (cause is not null)
            Reasons.TryAdd(run, cause.Reason);
        if (!cluster.TryGetValue(run, out var seen))
            return;
        if (this[SimRun.NodeOf(run)] is var removed && removed.Self == run && removed.Cluster == cluster)
            (removed.Cluster, removed.IsRemoved) = (new Dictionary<string, SeenMember>(cluster), true);
        if (cluster.Values.Any(member => member.IsJoining))     // the view of a half-joined run has no leader that would remove it
            cluster[run] = seen with { Status = MemberStatus.Down };
        else
            cluster.Remove(run);
        foreach (var member in _runs.Values.Where(each => each.IsAlive && each.Cluster == cluster))
            member.Renewer.OnDropped(run, hasCall: true);
    }

    public void Dispose() => _cluster.Dispose();

    private void Start(ClusterNode node, SimNodeContext context)
    {
        var isFirst = !_runs.ContainsKey(context.Id);
        var run = _runs[context.Id] = new SimRun(this, node, context);
        if (isFirst || Loners.Remove(context.Id))
            Join(run, isFirst ? _first : []);
        run.Start();
    }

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
            foreach (var other in _runs.Values)
            {
                var isOutside = other.Cluster != run.Cluster && !other.All.ContainsKey(run.Self);
                if (isOutside && run.HasLease && other.IsAlive && other.Gates.Singletons.IsOpen && !other.IsRemoved)
                    return $"{run.Self} has a lease, while the coordinator on {other.Self} can give its shards away";
            }
        }

        return null;
    }

    // Only a revocation by choice names a version of the roster. The others follow a downing, which has ended the member anyway.
    private void OnApplied(RosterCommand command, Roster roster)
    {
        Evicted.UnionWith(roster.Verdicts.Select(verdict => verdict.Run));
        var sender = this[SimRun.NodeOf(command.By)];
        if (command.Action is RosterAction.Revoke && sender.Self == command.By && sender.Contact is not null)
            _halfJoinedJudge ??= $"{command.By} revokes the lease of {command.Of}, although only {sender.Contact.Self} has known it";
        if (!roster.RowOf(command.Of).IsRevoked || !_revoked.Add(command.Of) || command.Basis == 0)
            return;
        var victim = this[SimRun.NodeOf(command.Of)];
        if (victim.Self != command.Of || !victim.IsAlive || victim.Cluster != sender.Cluster)
            return;
        var lost = _cluster.Root.Groups.Values
            .Where(group => group.Nodes.Contains(SimRun.NodeOf(victim.Self)))
            .FirstOrDefault(group => 2 * group.Nodes.Count(Counts) <= group.Nodes.Count);
        _lostQuorum ??= lost is null ? null : $"{command.By} evicts {command.Of}, although {lost.Group} needs it";

        bool Counts(NodeId node) =>
            this[node] is var run && !_revoked.Contains(run.Self) && !Evicted.Contains(run.Self) && Simulation.Now - run.RanAt < Noticed;
    }

    /// <summary>The journal, which tells of a change of the roster as soon as any replica applies it.</summary>
    private sealed class Watched(SimRoster roster, NodeId node) : IStateMachine
    {
        private readonly JournalMachine _journal = new();

        public byte HighestLevel => _journal.HighestLevel;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            _journal.Apply(command, context, reply);
            var reader = new ByteReader(command.ToArray());
            if ((JournalRequest)reader.Byte() is JournalRequest.ChangeRoster)
                roster.OnApplied(RosterCommand.Read(ref reader), Roster.Read(context.State.Annex));
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
        {
            roster.Primary = node;
            _journal.Query(query, state, reply);
        }
    }
}
