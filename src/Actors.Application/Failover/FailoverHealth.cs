using Actors.Timing;
using Actors.Wire;
using Akka.Event;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Failover;

/// <summary>Says why entities or singletons pause, which members have trouble, or why a failover would be slow.</summary>
internal sealed class FailoverHealth(
    LeaseRenewer renewer, Gates gates, IMembers members, JoinGuard joinGuard, IClock clock, ILoggingAdapter log)
{
    /// <summary>A start or a failover takes less, and needs no warning.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(10);

    private TimeSpan _wellAt = clock.Elapsed;
    private string? _warned;

    /// <summary>True while this process gets no lease, although other members do. Requests should go to those.</summary>
    private bool IsShutOut => renewer.YieldedTo is not null || (!gates.Entities.IsOpen && IsOutsideCluster);

    private bool IsOutsideCluster => members.All.Count == 0 ? joinGuard.IsStuck : LivingStranger is not null;

    // To an enrolled member, a stranger is one that has left. Its last reads count only as long as the roster answers.
    private string? LivingStranger => IsAnswered && renewer.Roster?.RowOf(members.Self).IsEnrolled is false
        ? renewer.Peers(JoinPolicy.DeadAfter, onlyHeard: true).Find(run => !members.All.ContainsKey(run))
        : null;

    private bool IsAnswered => renewer.HasAnswer && clock.Elapsed - renewer.Times.AnsweredAt <= renewer.Times.Lease;

    public HealthCheckResult Check(long evictions)
    {
        var data = new Dictionary<string, object>
        {
            ["lease"] = renewer.Times.Lease.TotalSeconds,
            ["timeout"] = renewer.Times.Timeout.TotalSeconds,
            ["evictions"] = evictions,
        };
        if (Trouble() is not { } trouble)
            return HealthCheckResult.Healthy(data: data);
        return IsShutOut ? HealthCheckResult.Unhealthy(trouble, data: data) : HealthCheckResult.Degraded(trouble, data: data);
    }

    /// <param name="isFirstStart">True while a new node waits for its cluster, which has a line of its own in the log.</param>
    public void LogChanges(bool isFirstStart)
    {
        var (trouble, now) = (Trouble(), clock.Elapsed);
        if (isFirstStart)
        {
            _wellAt = now;
        }
        else if (trouble is null)
        {
            if (_warned is not null)
                log.Info("this member has a lease, and failovers are fast");
            (_wellAt, _warned) = (now, null);
        }
        else if (trouble != _warned && now - _wellAt > WarnAfter)
        {
            log.Warning("{0}", trouble);
            (_wellAt, _warned) = (now, trouble);
        }
    }

    private string? Trouble()
    {
        if (!gates.Singletons.IsOpen)
            return $"{(gates.Entities.IsOpen ? "singletons" : "entities and singletons")} pause: {WhyPaused()}";
        if (gates.Coverage.Trouble is { } unprotected)
            return unprotected;
        if (renewer.Roster is not { } roster)
            return $"failovers are slow until all nodes of the journal run {VersionNames.Own}, and have been up together";
        if (members.All.Keys.FirstOrDefault(roster.IsBlocked) is { } blocked)
            return $"the thread pool of {NameOf(blocked)} is blocked, so its entities do not answer{WhyStay(blocked)}";
        if (roster.BrokenLinks.Where(link => members.All.ContainsKey(link.One)).ToList() is [var (one, other), ..])
            return $"the link between {NameOf(one)} and {NameOf(other)} is broken{WhyStay(one, other)}";
        var lacking = members.All.FirstOrDefault(member => !member.Value.HasCall).Key;
        return lacking is null ? null : $"failovers are slow until all members have fast failover: {lacking} does not";
    }

    private string WhyStay(params string[] runs)
    {
        var needs = Array.ConvertAll(runs, run => renewer.GroupThatNeeds(run) is { } group ? $"group {group} needs {NameOf(run)}" : null);
        return needs.Contains(null) ? "" : $", and nobody is evicted, because {string.Join(" and ", needs)}";
    }

    private string NameOf(string run) => members.Placement.NameOf(run);

    private string WhyPaused()
    {
        if (renewer.HasEnded)
            return "this member stops";
        if (joinGuard.Obstacle is { } obstacle)
            return $"this process waits to join the Akka cluster, because {obstacle}";
        if (!IsAnswered)
            return "the journal's first group does not answer";
        if (!renewer.HasJoined)
            return "this member has not joined its Akka cluster";
        if (LivingStranger is { } stranger)
            return $"{NameOf(stranger)} uses this journal from another Akka cluster: different applications need different system names";
        if (renewer.Strangers.FirstOrDefault() is { } former)
            return $"a process of {NameOf(former)} is no member, but may still have a lease";
        return gates.Entities.IsOpen ? "a downed member may still work" : "the journal's first group is too slow, or takes no writes";
    }
}
