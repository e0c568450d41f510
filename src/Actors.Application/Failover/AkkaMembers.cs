using System.Collections.Immutable;
using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Membership;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace Actors.Persistence.Failover;

/// <summary>The members of the Akka cluster, from its events.</summary>
/// <remarks>
/// It has no mailbox, so it runs on the thread of Akka's publisher. Akka removes a member only after all others have seen it down, or
/// exiting and unreachable. So <see cref="Dropped"/> has returned before a coordinator or singleton of this process hears of the removal.
/// </remarks>
internal sealed class AkkaMembers(ExtendedActorSystem system, ClusterNode node, GroupId journal, PortProbes probes)
    : MinimalActorRef, IMembers
{
    /// <summary>The role of the members that take a lease.</summary>
    public const string Role = "actors-fast-failover";

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private readonly JoinAcks _acks = new(MemberNames.RunOf(Cluster.Get(system).SelfUniqueAddress));
    private volatile ImmutableDictionary<string, Member> _members = ImmutableDictionary<string, Member>.Empty;
    private volatile Dictionary<string, SeenMember> _all = [];
    private volatile bool _waitsForOthers;
    private bool _hasFirstState;

    /// <summary>See <see cref="LeaseRenewer.OnDropped"/>.</summary>
    public event Action<string, bool, bool>? Dropped;

    public event Action<object>? Published;

    public override ActorPath Path { get; } = system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    public string Self { get; } = MemberNames.RunOf(Cluster.Get(system).SelfUniqueAddress);

    public IReadOnlyDictionary<string, SeenMember> All => _all;

    public TimeSpan Margin => ((RosterDowning)_cluster.DowningProvider).Resolver.DownRemovalMargin;

    public ReplicaPlacement Placement { get; } = new(() => node.Metadata);

    public TimeSpan GossipInterval => new(Math.Max(_cluster.Settings.GossipInterval.Ticks, _cluster.Settings.LeaderActionsInterval.Ticks));

    public bool WaitsForOthers => _waitsForOthers;

    public static Address AddressOf(string run) => Address.Parse(run[..run.LastIndexOf('#')]);

    public Member? Find(string run) => _members.GetValueOrDefault(run);

    public bool AreJournalQuorum(IEnumerable<string> runs) => Placement.HaveQuorum(journal, runs);

    public bool IsUnheard(string run) => Find(run) is { } member && !_cluster.FailureDetector.IsAvailable(member.Address);

    public TimeSpan? RefusesSince(string run)
    {
        if (Find(run) is { } member)
            return probes.RefusesSince(member.Address);
        var address = AddressOf(run);
        var isReplaced = _members.Values.Any(other => other.Address == address);
        return isReplaced ? TimeSpan.Zero : probes.RefusesSince(address);
    }

    public void Subscribe()
    {
        _cluster.Subscribe(this, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
        foreach (var type in new[] { typeof(DisassociatedEvent), typeof(AssociationErrorEvent), typeof(ThisActorSystemQuarantinedEvent) })
            system.EventStream.Subscribe(this, type);
    }

    /// <summary>Asks Akka who has seen the gossip, because no public event says so.</summary>
    public void RefreshAcks()
    {
        if (All.Values.Any(member => member.Ack is JoinAck.Missing))
            _cluster.SendCurrentClusterState(this);
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        switch (message)
        {
            case AssociationEvent failure:
                probes.Start(failure.RemoteAddress);
                return;
            case ClusterEvent.CurrentClusterState state when _hasFirstState:
                _acks.Note(state);
                UpdateView();
                return;
            case ClusterEvent.CurrentClusterState state:
                _hasFirstState = true;
                _acks.Note(state);
                _unreachable.UnionWith(state.Unreachable.Select(member => member.UniqueAddress));
                Update(state.Members);
                break;
            case ClusterEvent.IMemberEvent change:
                Update([change.Member]);
                if (!_acks.IsWelcomed)
                    _cluster.SendCurrentClusterState(this);
                break;
            case ClusterEvent.UnreachableMember change:
                _unreachable.Add(change.Member.UniqueAddress);
                ReportIfDropped(change.Member);
                break;
            case ClusterEvent.ReachableMember change:
                _unreachable.Remove(change.Member.UniqueAddress);
                break;
        }

        if (message is not ThisActorSystemQuarantinedEvent)     // it comes on another thread
            UpdateView();
        Published?.Invoke(message);
    }

    private void Update(IEnumerable<Member> changed)
    {
        foreach (var member in changed)
        {
            ReportIfDropped(member);
            var (run, isRemoved) = (MemberNames.RunOf(member.UniqueAddress), member.Status is MemberStatus.Removed);
            _members = isRemoved ? _members.Remove(run) : _members.Remove(run).Add(run, member);      // members of any status are equal
            if (isRemoved)
                _unreachable.Remove(member.UniqueAddress);
        }
    }

    private void UpdateView()
    {
        _all = _members.ToDictionary(
            pair => pair.Key, pair => new SeenMember(pair.Value.HasRole(Role), pair.Value.Status, _acks.Of(pair.Key)));
        var settings = _cluster.Settings;
        var lacksRole = settings.MinNrOfMembersOfRole.Any(role => _members.Values.Count(member => member.HasRole(role.Key)) < role.Value);
        var hasUnreachable = _members.Any(pair => _unreachable.Contains(pair.Value.UniqueAddress) && !_all[pair.Key].IsGone);
        _waitsForOthers = _members.Count < settings.MinNrOfMembers || lacksRole || hasUnreachable;
    }

    private void ReportIfDropped(Member member)
    {
        // When the cluster of this process shuts down, Akka reports all members as removed.
        if (_cluster.IsTerminated)
            return;
        var (run, isRemoved) = (MemberNames.RunOf(member.UniqueAddress), member.Status is MemberStatus.Removed);
        var status = isRemoved ? Find(run)?.Status : member.Status;
        var isExiting = status is MemberStatus.Exiting && run != Self;
        var isGivenUp = status is MemberStatus.Down || (isExiting && _unreachable.Contains(member.UniqueAddress));
        if (isGivenUp || (isExiting && isRemoved))
            Dropped?.Invoke(run, member.HasRole(Role), !isGivenUp);
    }
}
