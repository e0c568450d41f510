using Actors.Membership;
using Actors.Replication;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting.Joining;

/// <summary>Brings this node into the Akka cluster of the configured nodes, or founds that cluster when <see cref="ClusterFounding"/> says so.</summary>
/// <remarks>Akka itself finds and joins a cluster that exists. Replication does not wait for any of this: the cluster gives it only hints.</remarks>
internal sealed class ClusterJoin : UntypedActor, IWithTimers
{
    /// <summary>The name of the actor at top level.</summary>
    public const string Name = "cluster-join";

    /// <summary>The time between two questions.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly NodeId _self;
    private readonly SortedDictionary<NodeId, IActorRef> _others = [];
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly IClock _clock;
    private readonly NodeLifecycle _lifecycle;
    private readonly RemotePeers _peers;
    private readonly HostedDiskNode _replication;
    private readonly Action _restart;
    private readonly ContractGate? _gate;
    private readonly HashSet<Address> _nodeAddresses = [];      // an application may add members that are no nodes
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private IReadOnlyList<NodeId> _voters = [];
    private ClusterFounding? _founding;     // null until the voters are known

    /// <summary>Create it at top level under <see cref="Name"/>, where the other nodes look for it.</summary>
    /// <param name="restart">Restarts this node. A node must restart to change to another cluster.</param>
    public ClusterJoin(HostedDiskNode replication, ContractGate? gate, NodeLifecycle lifecycle, Action restart)
    {
        _clock = replication.Clock;
        _gate = gate;
        _lifecycle = lifecycle;
        _restart = restart;
        (_replication, _self, _peers) = (replication, replication.Settings.Node, replication.Peers);
    }

    /// <summary>The settings of Akka that this actor needs.</summary>
    public static Config Defaults { get; } = ConfigurationFactory.ParseString("""
        akka.actor {
          serializers.actors-joining = "Actors.Hosting.Joining.JoinSerializer, Actors.Hosting"
          serialization-bindings."Actors.Hosting.Joining.JoinMessage, Actors.Hosting" = actors-joining
          serialization-identifiers."Actors.Hosting.Joining.JoinSerializer, Actors.Hosting" = 1643
        }
        akka.cluster {
          retry-unsuccessful-join-after = 2 s       # Akka: 10 s
          seed-node-timeout = 2 s                   # Akka: 5 s
        }
        """);

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>True when the application forms its Akka cluster with Cluster.Bootstrap.</summary>
    public static bool HasBootstrap(Config config) => config.HasPath("akka.management.cluster.bootstrap");

    // A release that may still be refused stays outside, where it gets no message of the application.
    protected override void PreStart()
    {
        if (_gate is { IsOpen: false })
            _gate.TellWhenOpen(Self);
        else
            Begin();
    }

    private void Begin()
    {
        FindVoters();
        // Joining a running cluster takes less than one interval. Then this node asks no questions.
        Timers.StartPeriodicTimer(Name, Tick.Instance, _others.Count > 0 ? Interval : TimeSpan.Zero, Interval);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ContractGateOpened: Begin(); break;
            case Tick: OnTick(); break;
            case JoinMessage when _founding is null: break;
            case JoinQuestion m when _peers.Find(m.From) is { } asker:
                At(asker).Tell(_founding!.Answer(m, Membership(), _clock.Elapsed), ActorRefs.NoSender);
                break;
            case JoinAnswer m: OnAnswer(m); break;
            default: Unhandled(message); break;
        }
    }

    private static IActorRef At(Address node) =>
        ((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(new RootActorPath(node) / "user" / Name);

    // The listed nodes vote, or else those of the root. Their addresses count once the root is heard, because old ones may be reused.
    private void FindVoters()
    {
        var (settings, root) = (_replication.Settings, _replication.Node.Root!.Local);
        if (settings.Joining.IsOpen && !root.IsCurrent)
            return;
        List<NodeId> voters = [.. settings.Joining.IsOpen ? root.HoldersOf(ReservedGroups.Root)!.Order() : settings.Nodes.Keys];
        if (!voters.SequenceEqual(_voters))
        {
            var isNew = _replication.IsNew && !settings.Joining.IsOpen;
            _founding =
                new ClusterFounding(_self, _voters = voters, isNew, _clock.Elapsed, _cluster.Settings.SeedNodeTimeout);
        }

        var before = _others.Values.Select(other => other.Path.Address).ToList();
        _others.Clear();
        foreach (var node in voters.Where(node => node != _self && _peers.MaySend(node)))       // a clone must stay out
        {
            if (_peers.Find(node) is { } address)
                _others[node] = At(address);
        }

        var addresses = _others.Values.Select(other => other.Path.Address).ToList();
        if (!addresses.SequenceEqual(before) && Membership().Length == 0)
            _cluster.JoinSeedNodes(addresses);
    }

    // Akka takes no new member in while an old one is unreachable. The root says which addresses will not come back.
    private void DownFormerNodes()
    {
        var root = _replication.Node.Root!.Local;
        foreach (var member in root.IsCurrent ? _cluster.State.Unreachable : [])
        {
            var node = _peers.NodeAt(member.Address);
            if (member.Status is not MemberStatus.Down && (node.IsNone ? _nodeAddresses.Contains(member.Address) : root.IsRemoved(node)))
                _cluster.Down(member.Address);
        }

        _nodeAddresses.IntersectWith(_cluster.State.Members.Select(member => member.Address));
        _nodeAddresses.UnionWith(root.Nodes.Select(_peers.Find).OfType<Address>());
    }

    private void OnTick()
    {
        FindVoters();
        DownFormerNodes();
        if (_founding is null)
            return;
        var question = _founding.Ask(Membership(), _clock.Elapsed);
        var state = _cluster.State;
        var together = state.Members.Except(state.Unreachable).Select(member => _peers.NodeAt(member.Address)).ToHashSet();
        foreach (var (node, other) in _others)
        {
            if (!together.Contains(node) && !_peers.IsPaused(other.Path.Address))
                other.Tell(question, ActorRefs.NoSender);
        }

        Act();
    }

    private void OnAnswer(JoinAnswer answer)
    {
        _founding!.Hear(answer);
        Act();
    }

    private void Act()
    {
        _founding!.See(_cluster.State.Members.Select(member => member.UniqueAddress.ToString()), _clock.Elapsed);
        switch (_founding.Next(Membership(), _clock.Elapsed))
        {
            case JoinStep.Found:
                _log.Info("{0} founds the Akka cluster", _self);
                _cluster.Join(_cluster.SelfAddress);
                break;
            case JoinStep.Leave:
                _log.Warning("most nodes are in another Akka cluster: {0} stops now, and joins them when it is started again", _self);
                _lifecycle.OnStop(NodeStage.Application, "down-in-minority", DownSelfAsync);
                _restart();
                Context.Stop(Self);
                break;
        }
    }

    // An orderly exit would wait for members that have gone long ago.
    private Task DownSelfAsync()
    {
        _cluster.Down(_cluster.SelfAddress);
        return Task.CompletedTask;
    }

    /// <summary>The id of the cluster that this node is in: the address of its oldest member. Empty for none.</summary>
    private string Membership()
    {
        var members = _cluster.State.Members;
        return members.IsEmpty ? "" : members.Min(Member.AgeOrdering)!.UniqueAddress.ToString();
    }

    private sealed class Tick : INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();
    }
}
