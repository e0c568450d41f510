using Actors.Timing;
using Akka.Event;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Failover;

/// <summary>Says why entities or singletons pause, or why a failover would be slow.</summary>
internal sealed class FailoverHealth(LeaseRenewer renewer, Gates gates, IMembers members, ILoggingAdapter log)
{
    /// <summary>A start or a failover takes less, and needs no warning.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(10);

    private TimeSpan _wellAt = SystemClock.Instance.Elapsed;
    private string? _warned;

    public HealthCheckResult Check(long evictions)
    {
        var data = new Dictionary<string, object>
        {
            ["lease"] = renewer.Times.Lease.TotalSeconds,
            ["timeout"] = renewer.Times.Timeout.TotalSeconds,
            ["evictions"] = evictions,
        };
        return Trouble() is { } trouble ? HealthCheckResult.Degraded(trouble, data: data) : HealthCheckResult.Healthy(data: data);
    }

    public void LogChanges()
    {
        var (trouble, now) = (Trouble(), SystemClock.Instance.Elapsed);
        if (trouble is null)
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
        if (renewer.Roster is null)
            return "failovers are slow until all nodes of the journal run this version, and have been up together";
        var lacking = members.All.FirstOrDefault(member => !member.Value.HasCall).Key;
        return lacking is null ? null : $"failovers are slow until all members call WithFastFailover(): {lacking} does not";
    }

    private string WhyPaused()
    {
        if (renewer.HasEnded)
            return "this member stops";
        if (!renewer.HasAnswer || SystemClock.Instance.Elapsed - renewer.Times.AnsweredAt > renewer.Times.Lease)
            return "the journal's first group does not answer";
        if (!members.All.TryGetValue(members.Self, out var self) || self.IsJoining)
            return "this member has not joined its Akka cluster";
        if (renewer.Strangers.FirstOrDefault() is { } stranger)
            return $"{stranger} uses this journal from another Akka cluster: stop one cluster, or name their actor systems differently";
        return gates.Entities.IsOpen ? "a downed member may still work" : "the journal's first group is too slow, or takes no writes";
    }
}
