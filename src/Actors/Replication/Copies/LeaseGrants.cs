using Actors.Membership;

namespace Actors.Replication;

/// <summary>Lets a primary wait for a member that its view leaves out or lets trail, until that member's lease has ended.</summary>
/// <param name="duration">That of a lease, with the drift of the clocks.</param>
internal sealed class LeaseGrants(TimeSpan duration)
{
    /// <summary>The latest time for which this primary has vouched to each member.</summary>
    private readonly Dictionary<MemberId, TimeSpan> _vouched = [];
    private MemberId[] _leaving = [];
    private TimeSpan _leadsSince;

    public bool HasLeavingMembers => _leaving.Length > 0;

    /// <summary>An earlier primary has vouched for no later time.</summary>
    public void BeginEpoch(TimeSpan now)
    {
        _leadsSince = now;
        _vouched.Clear();
        _leaving = [];
    }

    /// <summary>Call it after each change or commit of a view.</summary>
    /// <param name="leaving">The members that a view in force awaits, and the newest one does not.</param>
    public void OnViews(IEnumerable<MemberId> leaving) => _leaving = [.. leaving];

    /// <summary>The time for which the primary may vouch to a member. A leaving one gets no longer lease.</summary>
    public TimeSpan Vouch(MemberId member, TimeSpan confirmed)
    {
        var earlier = _vouched.GetValueOrDefault(member, _leadsSince);
        if (_leaving.Contains(member))
            return Freshness.Earlier(confirmed, earlier);
        _vouched[member] = Freshness.Later(confirmed, earlier);
        return confirmed;
    }

    /// <summary>The highest index that each holder of a lease has.</summary>
    /// <param name="view">The index of the newest view. A member that has it has given its lease up.</param>
    public long HeldByLeaving(long view, Func<MemberId, long> durable, TimeSpan now)
    {
        var index = long.MaxValue;
        foreach (var member in _leaving)
        {
            var hasLease = durable(member) < view && now < _vouched.GetValueOrDefault(member, _leadsSince) + duration;
            if (hasLease)
                index = Math.Min(index, durable(member));
        }

        return index;
    }
}
