using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Members;

/// <summary>Says why the entities of this member wait, or which member keeps new entities from starting.</summary>
/// <remarks>It looks for Akka's own actors on the members, so it also judges programs that make no report.</remarks>
internal sealed class EntityHealth(
    ExtendedActorSystem system, IHostedNode host, MemberPrograms programs, StandbyCoordinators standby, ShardCountGuard? guard)
{
    /// <summary>A member that has just joined needs fewer rounds to start its <see cref="StandbyCoordinators"/>.</summary>
    private const int QuietRounds = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly string _guardian = ActorTree.GuardianOfSharding(system);
    private HashSet<Need> _met = [];
    private int _badRounds;
    private volatile string? _trouble;

    /// <summary>True while a member keeps new entities from starting.</summary>
    public bool HasLackingMember => _trouble is not null;

    public void Start() => host.Node.Jobs.Repeat("look for the coordinators of entities", Interval, _ => ReviewAsync());

    public HealthCheckResult Check() => guard switch
    {
        { Refusal: { } refusal } => HealthCheckResult.Unhealthy(refusal),
        { Obstacle: { } obstacle } => HealthCheckResult.Degraded($"entities wait, because {obstacle}"),
        _ => _trouble is { } trouble ? HealthCheckResult.Degraded(trouble) : HealthCheckResult.Healthy(),
    };

    private async Task ReviewAsync()
    {
        var needs = Needs().Distinct().ToList();
        var open = needs.Where(need => !_met.Contains(need)).ToList();
        var answers = await Task.WhenAll(open.Select(IsMetAsync)).ConfigureAwait(false);
        var byAnswer = open.Zip(answers).ToLookup(each => each.Second, each => each.First);
        _met = [.. needs.Where(_met.Contains), .. byAnswer[true]];
        if (!byAnswer[false].Any() && byAnswer[null].Any())
            return;     // silence is no news
        _badRounds = byAnswer[false].Any() ? _badRounds + 1 : 0;

        var lines = byAnswer[false].GroupBy(need => need.Member.Address).Select(ofMember => LineOf(ofMember.Key, ofMember));
        var trouble = _badRounds > QuietRounds ? string.Join("; ", lines) : null;
        if (trouble is not null && trouble != _trouble)
            Logging.GetLogger(system, this).Warning("{0}", trouble);
        _trouble = trouble;
    }

    private string LineOf(Address member, IEnumerable<Need> needs)
    {
        var entities = string.Join(", ", needs.Select(need => $"'{need.Entity}'").Distinct().Order(StringComparer.Ordinal));
        var name = host.NameOf(member);
        return $"new entities of {entities} cannot start, because {name} lacks them: restart it with the same AddEntity, or stop it";
    }

    private IEnumerable<Need> Needs()
    {
        var state = Cluster.Get(system).State;
        var reports = programs.Peers().Select(peer => peer.Program).Append(programs.Own);
        var entities = reports.SelectMany(program => program is { IsAdmitted: true } ? program.Entities : []).Distinct();
        var up = state.Members.Where(member => member.Status is MemberStatus.Up).Order(Member.AgeOrdering).ToList();
        foreach (var (name, _, coordinator) in entities)
        {
            if (coordinator is null)
                continue;
            var members = up.FindAll(member => coordinator.Role.Length == 0 || member.HasRole(coordinator.Role));
            if (members is [var oldest, ..])
                yield return new Need(oldest.UniqueAddress, Uri.EscapeDataString(name) + ShardingActors.Coordinator, name, coordinator);
            var replicator = coordinator.Role.Length == 0
                ? ShardingActors.Replicator
                : Uri.EscapeDataString(coordinator.Role) + ShardingActors.RoleReplicator;
            foreach (var member in coordinator.NeedsReplicator() ? members : [])
                yield return new Need(member.UniqueAddress, replicator, name, Coordinator: null);
        }
    }

    /// <summary>Null when the member does not answer.</summary>
    private async Task<bool?> IsMetAsync(Need need)
    {
        var isOwn = need.Member == Cluster.Get(system).SelfUniqueAddress;
        if (isOwn && need.Coordinator is { } wanted && standby.IsOutdated(need.Entity, wanted))
            return false;
        var actor = system.ActorSelection(new RootActorPath(need.Member.Address) / "system" / _guardian / need.Actor);
        try
        {
            return (await actor.Ask<ActorIdentity>(new Identify(null), Interval).ConfigureAwait(false)).Subject is not null;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    /// <summary>An actor of sharding that a member must have for a type of entity.</summary>
    /// <param name="Coordinator">Null when the actor is a replicator.</param>
    private sealed record Need(UniqueAddress Member, string Actor, string Entity, CoordinatorReport? Coordinator);
}
