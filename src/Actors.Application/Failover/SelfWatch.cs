using Akka.Cluster;

namespace Actors.Persistence.Failover;

/// <summary>Watches this process's own membership, and limits the time of its passing states. It needs no answer of the journal.</summary>
/// <remarks>Akka's coordinated shutdown limits <c>Exiting</c>, and a member that is <c>Down</c> ends at once.</remarks>
internal sealed class SelfWatch(IMembers members, AdaptiveTimeout times)
{
    private const int GossipsPerTimeout = 3;

    /// <summary>A member waits so many timeouts for Akka's leader, while nothing holds that up.</summary>
    private const int TimeoutsOfTransition = 10;

    private (MemberStatus? Status, int Members) _progress;
    private TimeSpan _ignored;
    private TimeSpan _stalled;
    private bool _wasWelcomed;

    /// <summary>True while some earlier members may not know this one, and no other is left to tell them.</summary>
    /// <remarks>Later members do not count. Otherwise two newcomers would vouch for each other.</remarks>
    public bool IsHalfJoined => MembersWith(JoinAck.Missing).Any() && MembersWith(JoinAck.Given).All(members.IsUnheard);

    /// <summary>True when all earlier members have gone, or this one is alone. No gossip can tell it of further members.</summary>
    public bool IsOrphan => IsAlone || (_wasWelcomed && !MembersWith(JoinAck.Missing).Any() && !MembersWith(JoinAck.Given).Any());

    /// <summary>Why this process must end and join again; usually null.</summary>
    public string? Overdue
    {
        get
        {
            if (_ignored > WithGossip(times.RunningTimeout))
                return "the member that has welcomed this one is gone, and has not told the others";
            if (_stalled > TimeoutsOfTransition * WithGossip(times.Timeout))
                return $"this member is still {_progress.Status} after {_stalled.TotalSeconds:f0} s, although it reaches all others";
            return null;
        }
    }

    // A newcomer may learn of itself before it learns of the others, but it is still joining then.
    private bool IsAlone => members.All is { Count: 1 } all && all.TryGetValue(members.Self, out var self) && !self.IsJoining;

    /// <param name="passed">See <see cref="AdaptiveTimeout.OnTick"/>.</param>
    /// <param name="hasBrokenLink">True while the roster has one. Akka does not tell a member that others miss it.</param>
    public void Tick(TimeSpan passed, bool hasBrokenLink)
    {
        // Behind a broken link, a restart would not help.
        var isIgnored = IsHalfJoined && !MembersWith(JoinAck.Missing).All(members.IsUnheard);
        _ignored = isIgnored ? _ignored + passed : TimeSpan.Zero;

        var all = members.All;
        _wasWelcomed = _wasWelcomed || all.Values.Any(member => member.Ack is not JoinAck.NotNeeded);
        MemberStatus? status = all.TryGetValue(members.Self, out var self) ? self.Status : null;
        var isPassing = status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Leaving;
        var isExplained = members.WaitsForOthers || hasBrokenLink;
        var isStalled = isPassing && !isExplained && _progress == (status, all.Count);
        _stalled = isStalled ? _stalled + passed : TimeSpan.Zero;
        _progress = (status, all.Count);
    }

    private TimeSpan WithGossip(TimeSpan timeout) => new(Math.Max(timeout.Ticks, GossipsPerTimeout * members.GossipInterval.Ticks));

    private IEnumerable<string> MembersWith(JoinAck ack) =>
        members.All.Where(member => member.Value.Ack == ack && !member.Value.IsGone).Select(member => member.Key);
}
