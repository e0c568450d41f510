namespace Actors.Persistence.Failover;

/// <summary>Watches the other runs for one member, and moves suspicions and verdicts.</summary>
/// <remarks>
/// A read that is sent after a suspicion has committed sees it, and gives no lease. The judge also sees it only after the commit. So one
/// lease later, the suspect has none. Its answer and the verdict are in one log, and only the first of them counts.
/// </remarks>
internal sealed class EvictionPolicy(IMembers members, AdaptiveTimeout times)
{
    /// <summary>Akka's heartbeats wait behind the application's messages, so a link counts as broken only after many time-outs.</summary>
    public const int TimeoutsOfBrokenLink = 8;

    private Dictionary<string, Watch> _watches = [];
    private Dictionary<string, EvictionCause> _causes = [];
    private TimeSpan _askedAt;

    /// <summary>See <see cref="Terms.Misses"/>.</summary>
    public IReadOnlyList<string> Misses => [.. MissedFor(TimeoutsOfBrokenLink / 2).Order(StringComparer.Ordinal)];

    public bool HasSuspect => _watches.Values.Any(watch => watch.Suspicion > 0);

    public EvictionCause? CauseOf(string run) => _causes.GetValueOrDefault(run);

    /// <summary>Notes one answer of the roster.</summary>
    /// <param name="runs">The runs to watch from now on.</param>
    /// <param name="passed">See <see cref="AdaptiveTimeout.OnAnswer"/>.</param>
    public void Observe(Roster roster, IEnumerable<string> runs, long[]? present, TimeSpan askedAt, TimeSpan passed)
    {
        _causes = _watches.Where(watch => roster.VerdictOn(watch.Key) is not null)
            .ToDictionary(watch => watch.Key, watch => CauseOf(watch.Key, watch.Value));
        _watches = runs.ToDictionary(run => run, run => _watches.GetValueOrDefault(run) ?? new Watch(RosterQuery.KeyOf(run)));
        foreach (var (run, watch) in _watches)
        {
            var row = roster.RowOf(run);
            var wanted = row.IsEnrolled ? row.Terms.Timeout : AdaptiveTimeout.MaxStretch * times.CalmTimeout;      // a start is slow
            watch.Timeout = wanted > times.Timeout ? wanted : times.Timeout;
            if (present is null)
                watch.Silence = passed;
            else if (present.Contains(watch.Key))
                (watch.Silence, watch.AliveAt) = (TimeSpan.Zero, _askedAt);
            else
                watch.Silence += passed;
            var isMissed = !members.All.ContainsKey(run) || members.IsUnheard(run);
            watch.Missed = isMissed && watch.Silence < times.CalmTimeout ? watch.Missed + passed : TimeSpan.Zero;
            if (row.Suspicion != watch.Suspicion)
                (watch.Suspicion, watch.SuspectedAt) = (row.Suspicion, times.AnsweredAt);
        }

        _askedAt = askedAt;
    }

    public IEnumerable<RosterCommand> Commands(Roster roster)
    {
        foreach (var (run, watch) in _watches)
        {
            var row = roster.RowOf(run);
            var isGone = row.IsRevoked || members.RefusesSince(run) > watch.AliveAt;
            var patience = isGone ? TimeSpan.Zero : watch.Timeout - watch.Silence;
            var isLeaseOver = times.AnsweredAt - watch.SuspectedAt > AdaptiveTimeout.WaitFor(row.Terms.Lease);
            if (row.Suspicion == 0 && patience <= row.Terms.Lease && patience < watch.Timeout / 2)
                yield return new RosterCommand(RosterAction.Suspect, members.Self, run);
            else if (row.Suspicion > 0 && patience <= TimeSpan.Zero && isLeaseOver)
                yield return new RosterCommand(RosterAction.Evict, members.Self, run, row.Suspicion);
        }

        // After a crash of the journal's nodes, a client node may live on in their old Akka cluster. It would keep the new one out.
        var missed = MissedFor(TimeoutsOfBrokenLink).ToList();
        var loser = missed.Count == 0 ? null
            : roster.RowOf(members.Self).IsEnrolled ? WorstLinked(roster)
            : missed.Find(run => !members.All.ContainsKey(run) && !roster.RowOf(run).IsRevoked && members.HoldsJournal);
        if (loser is not null)
            yield return new RosterCommand(RosterAction.Revoke, members.Self, loser, roster.Version);
    }

    private EvictionCause CauseOf(string run, Watch watch) =>
        new(members.RefusesSince(run) is null ? EvictionReason.Silent : EvictionReason.Ended, times.AnsweredAt - watch.Silence);

    private IEnumerable<string> MissedFor(int timeouts) =>
        _watches.Where(watch => watch.Value.Missed > timeouts * watch.Value.Timeout).Select(watch => watch.Key);

    // Akka admits and removes nobody while a link is broken. So the run with most broken links must go, and of equals the youngest.
    private string? WorstLinked(Roster roster)
    {
        if (_watches.Keys.Any(run => roster.RowOf(run).IsRevoked))
            return null;
        var runs = roster.EnrolledBeside(members.Self).Union(_watches.Keys).ToList();
        return runs.Where(run => BrokenLinksOf(run) > 0).OrderBy(BrokenLinksOf).LastOrDefault();

        int BrokenLinksOf(string run) => runs.Count(other => Lacks(run, other) || Lacks(other, run));

        bool Lacks(string run, string other) => roster.RowOf(run).Terms.Misses.Contains(other);
    }

    private sealed class Watch(long key)
    {
        public long Key => key;

        public TimeSpan Timeout { get; set; }

        /// <summary>How long the run has not read the roster.</summary>
        public TimeSpan Silence { get; set; }

        /// <summary>The run has read after this time, so an earlier refusal of its port was false.</summary>
        public TimeSpan AliveAt { get; set; } = TimeSpan.MinValue;

        /// <summary>How long the run has read the roster without being heard in Akka.</summary>
        public TimeSpan Missed { get; set; }

        public long Suspicion { get; set; }

        public TimeSpan SuspectedAt { get; set; }
    }
}
