using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>The primary orders requests and sends them to all members in parallel. It commits by the group's rule, answers the clients, and steps down when it hears no quorum.</summary>
internal sealed partial class PrimaryBackupReplica
{
    private long _firstIndex;               // nothing is served before its commit: the epoch's first entry, or a view that fills a vacancy
    private TimeSpan _leadsSince;

    private void EnterPrimary()
    {
        Timers.Cancel(ElectionTick.Instance);
        var silent = _primary.IsSuspected || SilenceSince(_primary.AliveAt) >= ElectionTimeout;
        var deposed = silent && !_primary.Last.IsNone ? _views.Newest.Members.FirstOrDefault(m => m.Node == _primary.Last && m != Id && !_candidacy.Has(SeatOf(m))) : default;     // a voter is alive, and the quorum may need it
        _leadsSince = Now;
        _lease = new Timing.Lease(_settings.LeaseDuration);
        _quorumLost = false;
        _candidacy.OnPrimaryFound();
        Follow(default);
        _primary.Name(_environment.Node);
        foreach (var id in _views.Everyone)
            AddFollower(id);
        SetRole(ReplicaRole.Primary);

        // Until the first entry of the epoch is committed, this primary counts no entry of an older epoch as committed.
        _firstIndex = _log.Last.Index + 1;
        NoteLoss();
        ChangeView(FirstViewOfEpoch(deposed));
        StartHeartbeat();
        LookForOthers();
    }

    private View FirstViewOfEpoch(MemberId deposed)
    {
        // With commit = all, writes would wait for the dead primary.
        if (!deposed.IsNone && MayShrink())
            return _views.Newest.Without(deposed);
        return IsVoter ? _views.Newest : _views.Newest.WithPromoted(Id);
    }

    private void LeavePrimary()
    {
        _transfer.Senders.StopCatchUps();
        _traces.End();
        foreach (var client in _pending.Clients.Concat(_reads.Clear()).Distinct())
            _clients.Redirect(client, 0);
        _pending.Clear();
        _followers.Clear();
        _changes.Clear();       // the client learns from the next primary whether its request was carried out
        _leaves.Clear();
        _successor = default;
        EndPump();
    }

    public override bool KnowsReplies => _applier.Position.Index >= _firstIndex;

    // While the primary hands over, it orders nothing. The client asks the next primary.
    public override bool MayOrder => _successor.IsNone;

    protected override bool MayAnswerReads => _commit >= _firstIndex;

    protected override long AnsweredByQuorum => _views.ReachedByQuorum(m => IsOwn(m) ? long.MaxValue : FollowerOf(m)?.Answered ?? 0);

    // A later primary needs the vote of a member of this quorum.
    protected override TimeSpan ConfirmedByMembers(TimeSpan now, Progress? receiver)
    {
        if (!HasLatest)
            return Freshness.Never;
        return new TimeSpan(_views.ReachedByQuorum(member => InEpochAt(member).Ticks));

        TimeSpan InEpochAt(MemberId member) => IsOwn(member) ? now
            : FollowerOf(member) is not { } follower ? Freshness.Never
            : follower == receiver ? now
            : follower.ConfirmedAt;
    }

    protected override bool IsSettled => !_views.IsPending && _views.Newest.IsMember(Id) && _views.Newest.Members.All(m => m == Id || HeardWithin(m, _settings.ElectionTimeout));

    protected override bool AllHoldTheLog => base.AllHoldTheLog && _views.Newest.Members.All(m => DurableAt(m) == _log.Last.Index);

    // ---- Replication ----

    protected override void OnPump()
    {
        base.OnPump();
        WatchIdleRound();
        ApplyAhead();
    }

    protected override void OnAppended(Appended m)
    {
        base.OnAppended(m);
        WatchIdleRound();
        if (m.From == _successor && _followers.Find(m.From)?.Match == _log.Last.Index)
            AskToTakeOver(_successor);
    }

    protected override void Note(Progress progress, Appended m)
    {
        if (!_idleness.IsIdle)      // the silence of an idle group is no sign of a busy machine
            _patience.Heard(SilenceSince(progress.HeardAt), Now);
        base.Note(progress, m);
    }

    protected override void OnMismatch(Mismatch m)
    {
        // A learner may have put its log aside, and then needs entries again that it had acknowledged.
        // A late message proves no such thing, and each late acknowledgement after it would send another window.
        var hasLostEntries = _followers.Find(m.From) is { } follower && m.Number > follower.Answered && m.Last.Index < follower.Match;
        if (hasLostEntries && _views.Newest.Learners.Contains(m.From))
            _followers.Put(NewFollower(m.From));
        base.OnMismatch(m);
    }

    protected override void AdvanceCommit()
    {
        var index = Math.Min(_views.Committable(_settings.Commit, DurableAt), _log.Last.Index);
        if (_store.IsStateBehind)
            index = Math.Min(index, _log.Durable);      // a majority of backups must not outrun this store

        // Only an entry of the present epoch may be committed by counting replicas (Raft, section 5.4.2). It commits all entries before it.
        if (index <= _commit || _log.At(index).Position.Epoch != Epoch)
            return;
        var wasChanging = _views.IsPending;
        CommitAndAnswer(index);
        if (wasChanging)
            _followers.KeepOnly(_views.Everyone.ToHashSet());
        PursueChanges();
        DecideLeaves();
    }

    private long DurableAt(MemberId member) => IsOwn(member) ? _log.Durable : FollowerOf(member)?.Match ?? 0;

    // ---- Heartbeats, check-quorum, kicks ----

    private void OnHeartbeatTick()
    {
        NoteTick();
        ConfirmFreshness(Now);
        if (DiskStalls)
        {
            _logger.Warning(
                "[{0}] the disk of {1} has not finished a write for {2} ms; falling silent, so that another member takes over",
                _settings.Id, _environment.Node, ForDisks(_settings.KickAfter).TotalMilliseconds);
            EnterBackup(default);
            return;
        }

        UpdateGroupTerms();
        if (GoIdleIfQuiet())
            return;
        SendHeartbeats();
        Invite(_views.Newest);
        AdvanceReads();
        MeasureLag();
        MeasureLease();
        // Silence is judged as of the next tick, so that a primary without a quorum serves for no longer than the time-out.
        var timeout = ForDisks(ElectionTimeout);
        var atNextTick = timeout - _settings.HeartbeatInterval;
        if (!_views.IsQuorum(m => IsOwn(m) || HeardWithin(m, atNextTick)) && Now - _leadsSince >= timeout)
        {
            _logger.Warning("[{0}] {1} has not heard a quorum for {2} ms; stepping down", _settings.Id, _environment.Node, timeout.TotalMilliseconds);
            _quorumLost = true;
            EnterBackup(default);
            return;
        }

        if (!_successor.IsNone && Now >= _handOverUntil)
            _successor = default;
        HandOverIfExhausted();
        if (_successor.IsNone && IsLeftOut)
            HandOver(default);
        if (!IsClosed)
            KickIfSlow();
        ReviewDisks();
    }

    protected override void UpdateGroupTerms()
    {
        if (_views.MembersSettled)
            UpdateGroupTerms(_views.Newest, _followers.All);
        else if (IsBelowBaseLevels)
            UpdateGroupTerms(view: null, followers: []);
    }

    private bool HeardWithin(MemberId member, TimeSpan time) => FollowerOf(member) is { } follower && SilenceSince(follower.HeardAt) < time;

    private void OnMemberHint(PeerHint m)
    {
        foreach (var follower in _followers.All)
        {
            if (follower.Id.Node == m.Node)
                follower.Suspected = m.Suspected;
        }
    }

    private sealed class HeartbeatTick : INoSerializationVerificationNeeded
    {
        public static readonly HeartbeatTick Instance = new();
    }
}
