namespace Actors.Persistence.Failover;

/// <summary>What one member has seen of another run. Its durations count only the time in which the roster has answered.</summary>
internal sealed class MemberWatch(string run, IMembers members, AdaptiveTimeout times)
{
    private readonly long _key = RosterQuery.KeyOf(run);
    private TimeSpan _timeout;
    private TimeSpan _grace;
    private TimeSpan _aliveAt = TimeSpan.MinValue;      // the run has read after this time, so an earlier refusal of its port was false
    private TimeSpan _missed;                           // how long the run has read the roster without being heard in Akka
    private TimeSpan? _troubleSince;                    // of its broken links or its blocked pool
    private bool _hasRefused;                           // since its last read
    private bool _isRevoked;
    private long _suspicion;
    private TimeSpan _suspectedAt;

    /// <summary>How long the run has not read the roster.</summary>
    public TimeSpan Silence { get; private set; }

    public bool HasRead { get; private set; }

    /// <summary>How long the run has reported a blocked thread pool.</summary>
    public TimeSpan Blocked { get; private set; }

    public bool IsSuspected => _suspicion > 0;

    /// <summary>True when this member should tell the others that it does not hear the run in Akka.</summary>
    public bool IsMissed => _missed > LinkTimeout / 2;

    public bool HasBrokenLink => _missed > LinkTimeout;

    /// <summary>What would explain an eviction now.</summary>
    public EvictionCause Cause { get; private set; } = new(EvictionReason.Downed, times.AnsweredAt);

    // Akka's heartbeats wait behind the application's messages, so a link needs more time than a read of the roster.
    private TimeSpan LinkTimeout => 2 * (times.CalmTimeout + _timeout);

    private bool Refuses => members.RefusesSince(run) > _aliveAt;

    /// <summary>Remembers a refusal of the run's port, because a new process may take that port before the roster answers.</summary>
    public void NoteRefusal() => _hasRefused |= Refuses;

    /// <param name="askedBefore">When the read before this answer's was sent.</param>
    /// <param name="passed">See <see cref="AdaptiveTimeout.OnAnswer"/>.</param>
    public void Observe(Roster roster, long[]? present, TimeSpan askedBefore, TimeSpan passed)
    {
        if (present is null)
            Silence = passed;
        else if (present.Contains(_key))
            (Silence, _aliveAt, _grace, HasRead, _hasRefused) = (TimeSpan.Zero, askedBefore, TimeSpan.Zero, true, false);
        else
            Silence += passed;
        NoteRefusal();
        _grace = Max(_grace, times.Grace);

        // A run that has not enrolled cannot ask for time yet, and a start is slow.
        var row = roster.RowOf(run);
        var startTimeout = (HasRead ? 2 : AdaptiveTimeout.MaxStretch) * times.CalmTimeout;
        _timeout = Max(times.Timeout, row.IsEnrolled ? row.Terms.Timeout : startTimeout);
        Blocked = roster.IsBlocked(run) ? Blocked + passed : TimeSpan.Zero;
        _missed = MissesLink(roster) ? _missed + passed : TimeSpan.Zero;
        if (row.Suspicion != _suspicion)
            (_suspicion, _suspectedAt) = (row.Suspicion, times.AnsweredAt);
        if (!_isRevoked)
            Cause = CauseIn(roster);
        _isRevoked = row.IsRevoked;
    }

    /// <summary>The suspicion or the verdict that is due; usually null.</summary>
    /// <remarks>
    /// A read that is sent after a suspicion has committed sees it, and gives no lease. This member also sees it only after the commit.
    /// So one lease later, the suspect has none. Its answer and the verdict are in one log, and only the first of them counts.
    /// </remarks>
    /// <param name="rosterSince">Since when this member has seen the roster. A run that has not enrolled got any lease before that.</param>
    public RosterCommand? CommandFor(RosterRow row, TimeSpan rosterSince)
    {
        var timeout = _hasRefused ? times.CalmTimeout : Max(_timeout, times.CalmTimeout + _grace);
        var patience = row.IsRevoked || Refuses ? TimeSpan.Zero : timeout - Silence;
        var isSuspicionDue = patience <= row.Terms.Lease && patience < timeout / 2;
        if (row.Suspicion == 0)
            return isSuspicionDue ? new RosterCommand(RosterAction.Suspect, members.Self, run) : null;
        var lastLease = row.IsEnrolled ? _suspectedAt : rosterSince;
        var isLeaseOver = times.AnsweredAt - lastLease > AdaptiveTimeout.WaitFor(row.Terms.Lease);
        return patience <= TimeSpan.Zero && isLeaseOver ? new RosterCommand(RosterAction.Evict, members.Self, run, row.Suspicion) : null;
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    // A blocked pool stops Akka's heartbeats too, but that says nothing about the network.
    private bool MissesLink(Roster roster)
    {
        var isUnheard = members.All.Count > 0 && (!members.All.ContainsKey(run) || members.IsUnheard(run));
        return isUnheard && Silence < times.CalmTimeout && !roster.IsBlocked(run) && !roster.IsBlocked(members.Self);
    }

    private EvictionCause CauseIn(Roster roster)
    {
        var (now, hasBrokenLinks) = (times.AnsweredAt, roster.BrokenLinks.Any(link => link.Has(run)));
        _troubleSince = roster.IsBlocked(run) ? _troubleSince ?? now - times.BlockedAfter
            : hasBrokenLinks ? _troubleSince ?? now - (LinkTimeout / 2)
            : null;
        var lastSign = HasRead ? _aliveAt : now - Silence;
        if (_hasRefused)
            return new EvictionCause(EvictionReason.Ended, lastSign);
        if (Silence >= times.CalmTimeout / 2)
            return new EvictionCause(EvictionReason.Silent, lastSign);
        var reason = roster.IsBlocked(run) ? EvictionReason.BlockedPool
            : hasBrokenLinks ? EvictionReason.BrokenLink
            : EvictionReason.Downed;
        return new EvictionCause(reason, _troubleSince ?? lastSign);
    }
}
