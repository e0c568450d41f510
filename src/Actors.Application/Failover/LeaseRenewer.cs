using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Timing;

namespace Actors.Persistence.Failover;

/// <summary>Keeps the lease of one member, and says what it must submit. Its owner does the reads and submits. Thread-safe.</summary>
internal sealed class LeaseRenewer
{
    private static readonly TimeSpan TrialInterval = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(1);

    private readonly IMembers _members;
    private readonly Gates _gates;
    private readonly IClock _clock;
    private readonly SelfWatch _selfWatch;
    private readonly EvictionPolicy _policy;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (bool HasCall, TimeSpan At)> _dropped = [];
    private readonly HashSet<(RosterAction Action, string Of)> _sent = [];
    private TimeSpan _sentSince;
    private RosterQuery _query;
    private TimeSpan _askedAt;
    private TimeSpan _poolWait;
    private Terms? _terms;      // the last ones that were sent

    public LeaseRenewer(IMembers members, Gates gates, IClock clock, TimeSpan timeout)
    {
        (_members, _gates, _clock) = (members, gates, clock);
        Times = new AdaptiveTimeout(clock, timeout);
        _selfWatch = new SelfWatch(members, Times);
        _policy = new EvictionPolicy(members, _selfWatch, Times);
        _query = new RosterQuery(RosterQuery.KeyOf(Self), Answers: 0, Version: -1, Since: default);
    }

    public AdaptiveTimeout Times { get; }

    /// <summary>Null before the first answer, and while the journal's level has no roster.</summary>
    public Roster? Roster { get; private set; }

    public bool HasAnswer => _query.Answers > 0;

    /// <summary>True when this member has given up its lease for ever.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>A member of the other Akka cluster, when this member has ended because of that cluster; usually null.</summary>
    public string? YieldedTo { get; private set; }

    /// <summary>Why this member has ended, when a passing state has lasted too long; usually null.</summary>
    public string? Overdue { get; private set; }

    /// <summary>True when Akka has admitted this member, and the others know it.</summary>
    public bool HasJoined => _members.All.TryGetValue(Self, out var self) && !self.IsJoining && !_selfWatch.IsHalfJoined;

    public bool IsPoolBlocked => _poolWait >= Times.BlockedAfter;

    /// <summary>False while the application's resolver must decide. The two would otherwise end different sides of a partition.</summary>
    public bool RosterDecides => (Roster is not null || !HasAnswer) && _members.All.Values.All(member => member.HasCall);

    /// <summary>The enrolled runs that this member's Akka cluster lacks. They may have the same entities and singletons.</summary>
    public IEnumerable<string> Strangers => Roster?.EnrolledBeside(Self).Except(_members.All.Keys) ?? [];

    /// <summary>The time until the next read.</summary>
    public TimeSpan Pause
    {
        get
        {
            var awaitsVerdict = Times.Lease == AdaptiveTimeout.ShortestLease && _policy.HasSuspect;
            var interval = awaitsVerdict ? TrialInterval : AdaptiveTimeout.Interval;
            return new TimeSpan(Math.Max(0, (_askedAt + interval - _clock.Elapsed).Ticks));
        }
    }

    private string Self => _members.Self;

    /// <summary>Null when this member has not watched the run. Ask right after the answer that has brought the verdict.</summary>
    public EvictionCause? CauseOf(string run) => _policy.CauseOf(run);

    /// <inheritdoc cref="EvictionPolicy.GroupThatNeeds"/>
    public GroupId? GroupThatNeeds(string run)
    {
        lock (_lock)
            return Roster is null ? null : _policy.GroupThatNeeds(run, Roster);
    }

    /// <summary>The enrolled runs at other addresses that may still get a lease, and have been silent for less than a time.</summary>
    /// <param name="onlyHeard">Leaves out those that have not read since this process has begun to watch them.</param>
    public List<string> Peers(TimeSpan silence, bool onlyHeard)
    {
        lock (_lock)
        {
            return
            [
                .. from run in Roster?.EnrolledBeside(Self) ?? []
                   where MemberNames.EndpointOf(run) != MemberNames.EndpointOf(Self) && !Roster!.RowOf(run).IsRevoked
                   where _policy.Watches.TryGetValue(run, out var watch) && watch.Silence < silence && (watch.HasRead || !onlyHeard)
                   select run,
            ];
        }
    }

    /// <summary>Call it about once in each interval, also while a read waits. A longer gap counts as a pause of the process.</summary>
    /// <param name="poolWaits">True while work has waited for the thread pool since the last call.</param>
    public void Tick(bool poolWaits, bool hasDebugger)
    {
        lock (_lock)
        {
            var passed = Times.OnTick(hasDebugger);
            _poolWait = poolWaits ? _poolWait + passed : TimeSpan.Zero;
            _policy.NoteRefusals();
            _selfWatch.Tick(passed, hasBrokenLink: Roster?.BrokenLinks.Any() is true);
            if (_selfWatch.Overdue is { } overdue)
                GiveUp(overdue);
        }
    }

    /// <summary>Ends this member in a state that only a new process can leave.</summary>
    public void GiveUp(string reason)
    {
        lock (_lock)
        {
            if (HasEnded)
                return;
            Overdue = reason;
            End();
        }
    }

    /// <summary>The next query. It needs a barrier, so that all members ask one replica. Only one may be under way.</summary>
    public byte[] Ask()
    {
        _askedAt = _clock.Elapsed;
        return _query.ToArray();
    }

    /// <summary>Takes the answer to the last query, and returns the commands to submit.</summary>
    public List<RosterCommand> OnAnswer(ReadOnlyMemory<byte> reply)
    {
        lock (_lock)
        {
            var passed = Times.OnAnswer(_askedAt, _clock.Elapsed);
            var answer = RosterAnswer.Read(reply);
            Learn(answer);
            if (HasEnded)
                return [];
            if (Roster is not { } roster)
            {
                OpenGates(Times.Lease);
                return [];
            }

            _policy.Observe(roster, Watched(roster), answer!.Present, _askedAt, passed);
            if (YieldsToOtherCluster(roster))
                return [];
            List<RosterCommand> commands = Renew(roster) is { } announcement ? [announcement] : [];
            commands.AddRange(_policy.Commands(roster, DroppedHolders()));
            return commands.FindAll(command => _sent.Add((command.Action, command.Of)));
        }
    }

    /// <summary>Akka has given up a run, or has removed it. Call this before Akka can start its successors on this member.</summary>
    /// <param name="isOrderly">True when the run has confirmed its exit, so that it needs no margin.</param>
    public void OnDropped(string run, bool hasCall, bool isOrderly = false)
    {
        lock (_lock)
        {
            var getsVerdict = hasCall && Roster is not null;
            if (getsVerdict ? Roster!.VerdictOn(run) is not null : isOrderly)
                return;
            _dropped[run] = (hasCall, _clock.Elapsed);
            _gates.Singletons.Close();
        }
    }

    /// <summary>Ends this member's lease for ever. The returned command tells the others, so that they need not wait.</summary>
    public RosterCommand End()
    {
        lock (_lock)
        {
            HasEnded = true;
            _gates.Close();
            return new RosterCommand(RosterAction.Resign, Self, Self);
        }
    }

    private void Learn(RosterAnswer? answer)
    {
        var (before, now) = (Roster, Times.AnsweredAt);
        Roster = answer is null ? null : answer.Roster is { } stored ? Roster.Read(stored) : before;
        _query = new RosterQuery(_query.Key, _query.Answers + 1, Roster?.Version ?? -1, answer?.Mark ?? default);
        var isSameHistory = Roster?.Version >= before?.Version && Roster?.LostAt == before?.LostAt;
        if (!isSameHistory)
            _policy.RosterSince = now;
        if (Roster != before || now - _sentSince > RepeatAfter)
        {
            _sent.Clear();
            _sentSince = now;
        }

        foreach (var (run, drop) in _dropped)
        {
            var isMarginOver = !_members.All.ContainsKey(run) && now - drop.At >= _members.Margin;
            if (drop.HasCall && Roster is not null ? Roster.VerdictOn(run) is not null : isMarginOver)
                _dropped.Remove(run);
        }

        if (Roster is not null && IsOusted(Roster, before))
            End();
    }

    // The roster forgets old verdicts, so a row that has vanished counts as one. After a loss, the member enrols again instead.
    private bool IsOusted(Roster roster, Roster? before)
    {
        var row = roster.RowOf(Self);
        var hasVanished = !row.IsEnrolled && before?.LostAt == roster.LostAt && before.RowOf(Self).IsEnrolled;
        return hasVanished || row.IsRevoked || roster.VerdictOn(Self) is not null;
    }

    private IEnumerable<string> DroppedHolders() => _dropped.Where(drop => drop.Value.HasCall).Select(drop => drop.Key);

    // An actor system cannot change its cluster. Only the side with the journal's nodes may stay, and evict the other.
    private bool YieldsToOtherCluster(Roster roster)
    {
        if (roster.RowOf(Self).IsEnrolled || _policy.LivingStrangers.FirstOrDefault() is not { } stranger || _policy.HoldsJournal)
            return false;
        YieldedTo = stranger;
        End();
        return true;
    }

    private IEnumerable<string> Watched(Roster roster) => Strangers
        .Union(DroppedHolders())
        .Union(RosterDecides ? _members.All.Keys : [])
        .Where(run => run != Self && roster.VerdictOn(run) is null);

    private RosterCommand? Renew(Roster roster)
    {
        var row = roster.RowOf(Self);
        if (!row.IsEnrolled)
        {
            _gates.Close();

            // Perhaps only this process has downed that member. Once enrolled, it would revoke the member's lease.
            var hasDroppedEnrolled = DroppedHolders().Any(run => roster.RowOf(run).IsEnrolled);
            var mayEnrol = HasJoined && !hasDroppedEnrolled && !Strangers.Any();
            return mayEnrol ? Announcement() with { Members = [.. _members.All.Keys] } : null;
        }

        if (row.Suspicion > 0)
            return Announcement();

        // Only one change of the terms is under way. It may commit at any time, so the shorter of the two leases counts.
        var terms = _terms!;
        List<string> misses = [.. _policy.Misses.Concat(IsPoolBlocked ? [Self] : []).Order(StringComparer.Ordinal)];
        var hasChanged = (terms.Lease, terms.Timeout) != (Times.Lease, Times.Timeout) || !terms.Misses.SequenceEqual(misses);
        if (hasChanged && terms.Number == row.Terms.Number)
            _terms = terms = new Terms(terms.Number + 1, Times.Lease, Times.Timeout, misses);
        OpenGates(terms.Lease < row.Terms.Lease ? terms.Lease : row.Terms.Lease);
        return terms.Number == row.Terms.Number ? null : Announcement();
    }

    private RosterCommand Announcement() =>
        new(RosterAction.Announce, Self, Self) { Terms = _terms ??= new Terms(1, Times.Lease, Times.Timeout, []) };

    // The coordinators of sharding are singletons. While they pause, no shard of a run that may still work gets a second home.
    private void OpenGates(TimeSpan lease)
    {
        var end = _askedAt + lease;
        _gates.Entities.OpenUntil(end);
        if (_dropped.Count > 0 || Strangers.Any())
            _gates.Singletons.Close();
        else
            _gates.Singletons.OpenUntil(end);
    }
}
