using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Replication;
using Actors.Timing;

namespace Actors.Persistence.Failover;

/// <summary>Decides whether a process may found or join an Akka cluster now.</summary>
/// <remarks>
/// Akka never merges two clusters, so nobody may found one beside a living member. And a newcomer behind a broken link would get
/// shards that some members cannot reach, until its next eviction.
/// </remarks>
/// <param name="isNew">True for a node with an empty data folder. Its journal may begin only after the Akka cluster.</param>
internal sealed class JoinPolicy(LeaseRenewer renewer, IMembers members, IClock clock, bool isNew)
{
    /// <summary>A run that has not read the roster for so long counts as dead here, as in its eviction with the default timeout.</summary>
    public static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(3);

    /// <summary>The Akka cluster must form without the journal too, because the nodes may find each other only through it.</summary>
    public static readonly TimeSpan JournalWait = 2 * DeadAfter;

    /// <summary>With most of its replicas up, the journal will answer soon, unless it waits for a restore or for its directory.</summary>
    private static readonly TimeSpan ElectionWait = 10 * JournalWait;

    private TimeSpan? _foundsSince;

    public bool HasRecentAnswer => renewer.HasAnswer && Outage < DeadAfter;

    private TimeSpan Outage => clock.Elapsed - renewer.Times.AnsweredAt;

    /// <summary>Why this process must wait; null when it may join or found the cluster.</summary>
    /// <param name="target">The host and port at which Akka wants to join. They are this process's own for a founding.</param>
    /// <param name="reaches">True for a run that has answered this process.</param>
    /// <param name="replicas">The journal's replicas that answer. They count only without a recent answer of the roster.</param>
    public string? Obstacle(string target, Func<string, bool> reaches, IReadOnlyList<ReplicaStatus> replicas)
    {
        if (!HasRecentAnswer)
        {
            return UnreachedPrimary(replicas) is { } primary ? $"it does not reach {primary}, the primary of the journal"
                : AwaitsAnswer(target, replicas) ? "the journal's first group has not answered yet"
                : null;
        }

        // A blocked member answers nobody. If a group needs it, only this process can make its eviction possible.
        var peers = renewer.Peers(DeadAfter, onlyHeard: false);
        var unreached = peers.FindAll(run => !reaches(run) && renewer.Roster?.IsBlocked(run) is false);
        return unreached.Count > 0 ? $"it does not reach {NamesOf(unreached)}"
            : peers.Count > 0 && !Has(peers, target) ? $"it looks for the cluster of {NamesOf(peers)}"
            : null;
    }

    /// <summary>The living members that Akka should ask in place of the target. Empty when the target is one of them.</summary>
    public List<string> SeedsInPlaceOf(string target)
    {
        var living = HasRecentAnswer ? renewer.Peers(DeadAfter, onlyHeard: true) : [];
        return Has(living, target) ? [] : living;
    }

    private static bool Has(List<string> runs, string endpoint) => runs.Exists(run => MemberNames.EndpointOf(run) == endpoint);

    // Without its directory, a directed group still names a dead leader.
    private static NodeId? UnreachedPrimary(IReadOnlyList<ReplicaStatus> replicas) => replicas
        .Where(replica => replica is { Role: ReplicaRole.Backup, Primary.IsNone: false, Mode.Authority: not ViewAuthority.Directory })
        .FirstOrDefault(backup => !replicas.Any(replica => replica.Node == backup.Primary))?.Primary;

    // A second cluster costs a restart, so a founding waits longer. A slow start must not use that time up.
    private bool AwaitsAnswer(string target, IReadOnlyList<ReplicaStatus> replicas)
    {
        if (target != MemberNames.EndpointOf(members.Self))
            return !isNew && Outage < JournalWait;
        _foundsSince ??= clock.Elapsed;
        var waited = new TimeSpan(Math.Min(Outage.Ticks, (clock.Elapsed - _foundsSince.Value).Ticks));
        var hasQuorum = replicas is [var any, ..] && members.Placement.HaveQuorum(any.Group, replicas.Select(replica => replica.Node));
        return hasQuorum ? waited < ElectionWait : !isNew && waited < JournalWait;
    }

    private string NamesOf(List<string> runs) => string.Join(", ", runs.Select(members.Placement.NameOf));
}
