using Actors.Membership;

namespace Actors.Persistence.Failover;

/// <summary>Decides for one member which other runs must go: the silent ones, and living ones that keep the others from working.</summary>
internal sealed class EvictionPolicy(IMembers members, SelfWatch self, AdaptiveTimeout times)
{
    /// <summary>A member may be evicted so many timeouts after it has reported a blocked pool.</summary>
    private const int TimeoutsOfBlockedPool = 4;

    private readonly Dictionary<string, TimeSpan> _blockedAt = [];      // when each run has lately reported a blocked pool
    private Dictionary<string, MemberWatch> _watches = [];
    private Dictionary<string, EvictionCause> _causes = [];
    private TimeSpan _askedAt;

    public IReadOnlyDictionary<string, MemberWatch> Watches => _watches;

    /// <summary>The first answer with the roster, since the last loss or restore of the journal.</summary>
    public TimeSpan RosterSince { get; set; }

    /// <summary>See <see cref="Terms.Misses"/>.</summary>
    public IEnumerable<string> Misses => _watches.Where(watch => watch.Value.IsMissed).Select(watch => watch.Key);

    public bool HasSuspect => _watches.Values.Any(watch => watch.IsSuspected);

    /// <summary>The runs of another Akka cluster that keep reading the roster.</summary>
    public IEnumerable<string> LivingStrangers =>
        _watches.Where(watch => !members.All.ContainsKey(watch.Key) && StaysApart(watch.Value)).Select(watch => watch.Key);

    /// <summary>True when this member is admitted to an Akka cluster in which it hears most nodes of the journal.</summary>
    public bool HoldsJournal
    {
        get
        {
            var admitted = members.All.Where(member => member.Value is { IsJoining: false, IsGone: false }).Select(member => member.Key);
            var heard = admitted.Where(run => run == members.Self || !members.IsUnheard(run)).ToList();
            return heard.Contains(members.Self) && !self.IsHalfJoined && members.AreJournalQuorum(heard);
        }
    }

    private TimeSpan BlockedTimeout => TimeoutsOfBlockedPool * times.CalmTimeout;

    public EvictionCause? CauseOf(string run) => _causes.GetValueOrDefault(run);

    public void NoteRefusals()
    {
        foreach (var watch in _watches.Values)
            watch.NoteRefusal();
    }

    /// <summary>Notes one answer of the roster.</summary>
    /// <param name="runs">The runs to watch from now on.</param>
    /// <param name="passed">See <see cref="AdaptiveTimeout.OnAnswer"/>.</param>
    public void Observe(Roster roster, IEnumerable<string> runs, long[]? present, TimeSpan askedAt, TimeSpan passed)
    {
        _causes = _watches.Where(watch => roster.VerdictOn(watch.Key) is not null)
            .ToDictionary(watch => watch.Key, watch => watch.Value.Cause);
        _watches = runs.ToDictionary(run => run, run => _watches.GetValueOrDefault(run) ?? new MemberWatch(run, members, times));
        foreach (var watch in _watches.Values)
            watch.Observe(roster, present, _askedAt, passed);
        _askedAt = askedAt;

        foreach (var run in roster.EnrolledBeside(members.Self).Where(roster.IsBlocked))
            _blockedAt[run] = times.AnsweredAt;
        foreach (var (run, at) in _blockedAt)
        {
            if (times.AnsweredAt - at > BlockedTimeout || !roster.RowOf(run).IsEnrolled)
                _blockedAt.Remove(run);
        }
    }

    /// <param name="dropped">The runs with fast failover that Akka has given up here.</param>
    public IEnumerable<RosterCommand> Commands(Roster roster, IEnumerable<string> dropped)
    {
        if (members.All.Count == 0)     // a process that has not joined would take all others for strangers
            yield break;
        var isEnrolled = roster.RowOf(members.Self).IsEnrolled;
        var sharesView = isEnrolled && !self.IsHalfJoined;
        foreach (var run in sharesView ? dropped.Where(run => !roster.RowOf(run).IsRevoked) : [])
            yield return new RosterCommand(RosterAction.Revoke, members.Self, run);

        // When no enrolled member is left, a newcomer must evict the silent ones.
        var judgesSilence = sharesView || !_watches.Keys.Any(run => IsLivingHolder(run, roster));
        foreach (var (run, watch) in _watches)
        {
            if (judgesSilence && watch.CommandFor(roster.RowOf(run), RosterSince) is { } command)
                yield return command;
        }

        foreach (var run in isEnrolled ? [] : Leftovers(roster))
            yield return new RosterCommand(RosterAction.Revoke, members.Self, run);

        // The version lets only one of two different choices count, so that no group loses two nodes at once.
        if (sharesView && Troublemaker(roster) is { } loser)
            yield return new RosterCommand(RosterAction.Revoke, members.Self, loser, roster.Version);
    }

    /// <summary>A group that would have no quorum without the run's node; usually null.</summary>
    /// <remarks>An evicted process must restart. Akka has quarantined a stranger already, so its replicas help nobody.</remarks>
    public GroupId? GroupThatNeeds(string run, Roster roster) => members.All.ContainsKey(run)
        ? members.Placement.GroupThatNeeds(run, others: members.All.Keys.Where(other => other != run && IsSound(other, roster)))
        : null;

    // A stranger may be a newcomer of this cluster, so the gossip gets time. An orphan that must yield has none to wait for.
    private bool StaysApart(MemberWatch stranger)
    {
        var hasJustRead = stranger.HasRead && stranger.Silence == TimeSpan.Zero;
        return stranger.HasBrokenLink || (hasJustRead && self.IsOrphan && !HoldsJournal);
    }

    private bool IsLivingHolder(string run, Roster roster) =>
        roster.RowOf(run) is { IsEnrolled: true, IsRevoked: false } && _watches[run].HasRead && _watches[run].Silence < times.CalmTimeout;

    private bool IsSound(string run, Roster roster)
    {
        var isSilent = _watches.TryGetValue(run, out var watch) && watch.Silence >= times.CalmTimeout / 2;
        return roster.RowOf(run) is { IsEnrolled: true, Suspicion: 0 } && !isSilent && !roster.IsBlocked(run);
    }

    // After a crash of the journal's nodes, a client node may live on in their old Akka cluster. It would keep the new one out.
    // All members of that cluster go at once, because each one that restarts would join the rest again.
    private IEnumerable<string> Leftovers(Roster roster)
    {
        // An enrolled member of this cluster knows better whether a stranger has only joined since this member's view.
        var isNewCluster = !members.All.Keys.Any(run => roster.RowOf(run).IsEnrolled);
        return isNewCluster && LivingStrangers.Any() && HoldsJournal
            ? _watches.Keys.Where(run => !members.All.ContainsKey(run) && !roster.RowOf(run).IsRevoked)
            : [];
    }

    private string? Troublemaker(Roster roster)
    {
        var runs = roster.EnrolledBeside(members.Self).Union(_watches.Keys).ToList();
        if (runs.Exists(run => roster.RowOf(run).IsRevoked))
            return null;
        var spare = runs.Where(run => GroupThatNeeds(run, roster) is null);

        // If most pools are blocked, the load is the cause. An eviction would give the others even more of it.
        var hasLongBlock = _watches.Values.Any(watch => watch.Blocked > BlockedTimeout) && 2 * _blockedAt.Count <= runs.Count;
        if (hasLongBlock && spare.LastOrDefault(run => _watches.GetValueOrDefault(run)?.Blocked > BlockedTimeout) is { } blocked)
            return blocked;
        return _watches.Values.Any(watch => watch.HasBrokenLink) ? WorstLinked(spare, [.. roster.BrokenLinks], runs) : null;
    }

    // Akka admits and removes nobody while a link is broken. In a tie, a member without replicas goes first, and then the youngest.
    private string? WorstLinked(IEnumerable<string> spare, List<BrokenLink> links, List<string> runs)
    {
        links.RemoveAll(link => !runs.Contains(link.One) || !runs.Contains(link.Other));
        return spare.Where(run => LinksOf(run) > 0).OrderBy(LinksOf).ThenByDescending(members.Placement.HasReplicas).LastOrDefault();

        int LinksOf(string run) => links.Count(link => link.Has(run));
    }
}
