using System.Collections.Immutable;
using Actors.Hosting;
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
internal sealed class AkkaMembers(ExtendedActorSystem system, GroupId journal, PortProbes probes) : MinimalActorRef, IMembers
{
    /// <summary>The role of the members that take a lease.</summary>
    public const string Role = "actors-fast-failover";

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private volatile ImmutableDictionary<string, Member> _members = ImmutableDictionary<string, Member>.Empty;
    private volatile Dictionary<string, SeenMember> _all = [];

    /// <summary>See <see cref="LeaseRenewer.OnDropped"/>.</summary>
    public event Action<string, bool, bool>? Dropped;

    public event Action<object>? Published;

    public override ActorPath Path { get; } = system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    public string Self { get; } = MemberNames.RunOf(Cluster.Get(system).SelfUniqueAddress);

    public IReadOnlyDictionary<string, SeenMember> All => _all;

    public TimeSpan Margin => ((RosterDowning)_cluster.DowningProvider).Resolver.DownRemovalMargin;

    public ReplicaPlacement Placement { get; } = new(() => IHostedNode.Of(system).Node.Metadata);

    public bool HoldsJournal => Placement.HaveQuorum(journal, All.Keys);

    public static Address AddressOf(string run) => Address.Parse(run[..run.LastIndexOf('#')]);

    public Member? Find(string run) => _members.GetValueOrDefault(run);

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

    protected override void TellInternal(object message, IActorRef sender)
    {
        switch (message)
        {
            case AssociationEvent failure:
                probes.Start(failure.RemoteAddress);
                return;
            case ClusterEvent.CurrentClusterState state:
                _unreachable.UnionWith(state.Unreachable.Select(member => member.UniqueAddress));
                Update(state.Members);
                break;
            case ClusterEvent.IMemberEvent change:
                Update([change.Member]);
                break;
            case ClusterEvent.UnreachableMember change:
                _unreachable.Add(change.Member.UniqueAddress);
                ReportIfDropped(change.Member);
                break;
            case ClusterEvent.ReachableMember change:
                _unreachable.Remove(change.Member.UniqueAddress);
                break;
        }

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

        _all = _members.ToDictionary(
            pair => pair.Key, pair => new SeenMember(pair.Value.HasRole(Role), pair.Value.Status is MemberStatus.Joining));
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
