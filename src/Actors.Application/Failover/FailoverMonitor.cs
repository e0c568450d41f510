using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Timing;

namespace Actors.Persistence.Monitoring;

/// <summary>Reads what fast failover knows already, on any thread. It sends no message.</summary>
/// <param name="trouble">Gives the line of the health check, or null.</param>
internal sealed class FailoverMonitor(
    LeaseRenewer renewer, IMembers members, Gates gates, EvictionHistory history, IClock clock, Func<string?> trouble)
{
    public bool HoldsLease => gates.Entities.IsOpen;

    public TimeSpan Timeout => renewer.Times.Timeout;

    public EvictionHistory History => history;

    /// <summary>Empty when the last answer of the roster is too old to tell.</summary>
    public IReadOnlyList<MemberLease> Leases()
    {
        var isOutdated = clock.Elapsed - renewer.Times.AnsweredAt > renewer.Times.CalmTimeout;
        if (isOutdated || renewer.Roster is not { } roster)
            return [];
        return [.. members.All.Select(member => LeaseOf(member.Key, member.Value, roster))];
    }

    public FailoverReport Report() => new(HoldsLease, trouble() ?? "", Leases(), history.Latest());

    public static MemberLease LeaseOf(string run, SeenMember member, Roster roster)
    {
        var row = roster.RowOf(run);
        if (!member.HasCall)
            return new MemberLease(run, LeaseStates.Unused);
        if (row.IsRevoked || roster.VerdictOn(run) is not null)
            return new MemberLease(run, LeaseStates.Revoked);
        var state = row switch
        {
            { Suspicion: > 0 } => LeaseStates.Suspected,
            { IsEnrolled: true } => LeaseStates.Held,
            _ => LeaseStates.Missing,
        };
        return row.IsEnrolled ? new(run, state, row.Terms.Lease.TotalSeconds, row.Terms.Timeout.TotalSeconds) : new(run, state);
    }
}
