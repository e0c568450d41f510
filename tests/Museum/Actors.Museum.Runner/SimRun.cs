using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Persistence.Failover;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;
using Akka.Cluster;

namespace Actors.Museum;

/// <summary>One start of a member in a <see cref="SimRoster"/>, with the shipped lease renewer and join policy.</summary>
internal sealed class SimRun : IMembers
{
    private readonly SimRoster _roster;
    private readonly ClusterNode _node;
    private readonly SimNodeContext _context;
    private readonly SimTime _time;
    private readonly Dictionary<string, TimeSpan> _refusals = [];

    public SimRun(SimRoster roster, ClusterNode node, SimNodeContext context)
    {
        (_roster, _node, _context, _time) = (roster, node, context, new SimTime(context));
        (Self, Gates, Placement) = ($"{context.Id}#{context.Life}", new Gates(context.Clock), new ReplicaPlacement(() => node.Metadata));
        Renewer = new LeaseRenewer(this, Gates, context.Clock, SimRoster.Timeout);
    }

    public string Self { get; }

    public Gates Gates { get; }

    public LeaseRenewer Renewer { get; }

    public ReplicaPlacement Placement { get; }

    /// <summary>The members of one Akka cluster share this object. It is empty until the run has joined.</summary>
    public Dictionary<string, SeenMember> Cluster { get; set; } = [];

    /// <summary>True when its cluster has removed the run, which does not know that.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The member that has welcomed the run, until the others know the run too.</summary>
    public SimRun? Contact { get; private set; }

    /// <summary>A blocked pool stops Akka's heartbeats here. The replicas go on.</summary>
    public bool IsPoolBlocked { get; set; }

    public bool HasDebugger { get; set; }

    /// <summary>See <see cref="JoinGuard.Obstacle"/>.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The time of the simulation at which the process has last run.</summary>
    public TimeSpan RanAt { get; private set; }

    public IReadOnlyDictionary<string, SeenMember> All => Cluster;

    public TimeSpan Margin => TimeSpan.FromSeconds(7);

    public TimeSpan GossipInterval => TimeSpan.FromSeconds(1);

    public bool WaitsForOthers => All.Any(member => !member.Value.IsGone && IsUnheard(member.Key));

    public bool IsAlive => _context.Node.CurrentLife?.Number == _context.Life;

    public bool HasLease => IsAlive && Gates.Entities.IsOpen;

    private Simulation Simulation => _roster.Simulation;

    public static NodeId NodeOf(string run) => new(MemberNames.EndpointOf(run));

    public void Start()
    {
        _node.Jobs.Start("keep the lease", _ => KeepLeaseAsync());
        _node.Jobs.Start("join", _ => JoinAsync());
        _node.Jobs.Repeat("tick", AdaptiveTimeout.Interval, _ =>
        {
            RanAt = Simulation.Now;
            Renewer.Tick(IsPoolBlocked, HasDebugger);
            return Task.CompletedTask;
        });
    }

    public bool AreJournalQuorum(IEnumerable<string> runs) => Placement.HaveQuorum(SimRoster.Journal, runs);

    public bool IsUnheard(string run) => !Reaches(run);

    public TimeSpan? RefusesSince(string run)
    {
        var node = NodeOf(run);
        var isDead = _roster[node].Self != run || !_roster[node].IsAlive;
        if ((isDead && Connects(node)) || _roster.SeemsToRefuse(node, _context.Id))
            return _refusals[run] = _refusals.GetValueOrDefault(run, _context.Clock.Elapsed);
        _refusals.Remove(run);
        return null;
    }

    private bool Connects(NodeId node) =>
        node == _context.Id || (Simulation.Network.Connects(node, _context.Id) && Simulation.Network.Connects(_context.Id, node));

    private bool Reaches(string run) => NodeOf(run) is var node && Connects(node) && !IsPoolBlocked && !_roster[node].IsPoolBlocked;

    private Task NextTickAsync() => Task.Delay(AdaptiveTimeout.Interval, _time);

    private async Task KeepLeaseAsync()
    {
        var reader = _node.SeparateClientOf(SimRoster.Journal, "roster", Renewer.Times.Client);
        var writer = _node.SeparateClientOf(SimRoster.Journal, "motions", Renewer.Times.Client);
        for (; !Renewer.HasEnded; await Task.Delay(Renewer.Pause, _time).ConfigureAwait(false))
        {
            var read = reader.ReadAsync(Renewer.Ask(), AdaptiveTimeout.LongestLease);
            while (await Task.WhenAny(read, NextTickAsync()).ConfigureAwait(false) != read)
                reader.Tick();
            var reply = await read.ConfigureAwait(false);
            foreach (var command in reply.Outcome is Outcome.Ok ? Renewer.OnAnswer(reply.Payload) : [])
                _ = writer.SubmitAsync(command.ToCommand(), AdaptiveTimeout.LongestLease);
            foreach (var verdict in Renewer.Roster?.Verdicts.Where(verdict => verdict.Run != Self && All.ContainsKey(verdict.Run)) ?? [])
                _roster.Remove(verdict.Run, Cluster, Renewer.CauseOf(verdict.Run));
        }

        // A service manager starts an evicted process again.
        Simulation.After(TimeSpan.FromSeconds(1), () =>
        {
            if (IsAlive)
                _roster.Restart(_context.Id);
        });
    }

    // Each run acts like Akka's first seed node: it founds a cluster when it finds no member.
    private async Task JoinAsync()
    {
        var policy = new JoinPolicy(Renewer, this, _context.Clock, isNew: false);
        for (; Cluster.Count == 0; await Task.Delay(AdaptiveTimeout.Interval, _time).ConfigureAwait(false))
        {
            var limit = TimeSpan.FromSeconds(1);
            var replicas = policy.HasRecentAnswer ? [] : await _node.ClientOf(SimRoster.Journal).StatusAsync(limit).ConfigureAwait(false);
            var seeds = _roster.Seeds().FindAll(seed => Reaches(seed.Self));
            var advised = policy.SeedsInPlaceOf(_context.Id.Value);
            var seed = seeds.Find(each => advised.Contains(each.Self)) ?? seeds.FirstOrDefault();
            Obstacle = policy.Obstacle(MemberNames.EndpointOf((seed ?? this).Self), Reaches, replicas);
            if (Obstacle is not null)
                continue;
            if (seed is not null && _roster.HasSlowGossip)
                await JoinSlowlyAsync(seed).ConfigureAwait(false);
            else
                _roster.Join(this, seed?.Cluster ?? []);
        }
    }

    // The run has a view of its own until its contact has told another member. The others ignore its gossip.
    private async Task JoinSlowlyAsync(SimRun contact)
    {
        var cluster = contact.Cluster;
        _roster.RemoveEarlierRuns(this, cluster);
        Cluster = cluster.Keys.ToDictionary(
            run => run, run => new SeenMember(HasCall: true, Ack: run == contact.Self ? JoinAck.Given : JoinAck.Missing));
        Cluster[Self] = new SeenMember(HasCall: true, MemberStatus.Joining);
        Contact = contact;
        while (Contact is not null)
        {
            await Task.Delay(GossipInterval / 2, _time).ConfigureAwait(false);
            var isAlone = All.All(member => member.Key == Self || member.Value.IsGone);
            if (isAlone || contact.CanSpreadNewsIn(cluster))
            {
                Contact = null;
                _roster.Join(this, isAlone ? [] : cluster);
            }
        }
    }

    private bool CanSpreadNewsIn(Dictionary<string, SeenMember> cluster)
    {
        var isActive = IsAlive && !_context.Node.IsPaused && !Renewer.HasEnded && Cluster == cluster;
        return isActive && (cluster.Count == 1 || cluster.Keys.Any(run => run != Self && Reaches(run)));
    }
}
