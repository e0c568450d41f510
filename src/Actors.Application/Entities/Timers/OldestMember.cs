using Actors.Replication;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;

namespace Actors.EntityRuntime;

/// <summary>Runs jobs while this is the oldest member with a role. It has no mailbox, and runs in Akka's publisher.</summary>
/// <remarks>Two members may run them for a moment. Unlike a singleton, it needs no hand-over.</remarks>
internal sealed class OldestMember(ExtendedActorSystem system, Jobs jobs, string role, Action<Jobs> start) : MinimalActorRef
{
    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly HashSet<Member> _up = [];
    private string? _furtherRole;
    private Jobs? _running;

    public override ActorPath Path { get; } = system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    /// <param name="furtherRole">If given, only the members that have this role too count.</param>
    /// <exception cref="ConfigurationException">The application has replaced the roles.</exception>
    public void Subscribe(string? furtherRole = null)
    {
        _furtherRole = furtherRole;
        if (!_cluster.SelfRoles.Contains(role))
            throw new ConfigurationException(
                $"akka.cluster.roles lacks {role}, so timers, messages, effects or indexes would wait: add it");
        _cluster.Subscribe(this, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not ClusterEvent.IMemberEvent { Member: var member } || !member.HasRole(role))
            return;
        if (!string.IsNullOrEmpty(_furtherRole) && !member.HasRole(_furtherRole))
            return;
        _up.Remove(member);
        if (member.Status is MemberStatus.Up)
            _up.Add(member);

        var isOldest = _up.Min(Member.AgeOrdering)?.UniqueAddress == _cluster.SelfUniqueAddress;
        if (!isOldest)
        {
            _running?.Stop();
            _running = null;
        }
        else if (_running is null)
        {
            _running = jobs.Part();
            start(_running);
        }
    }
}
