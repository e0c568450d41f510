using Actors.Membership;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>A candidate first asks whether it would be elected (pre-vote), and then for votes. It needs a quorum in every view in force.</summary>
internal sealed partial class PrimaryBackupReplica
{
    private readonly Candidacy _candidacy = new();
    private readonly ElectionLog _electionLog = new();

    /// <summary>False while the log is closed, because the directory may have begun another mode.</summary>
    private bool MayElect => !IsClosed;

    private void OnElectionTick()
    {
        var silence = SilenceSince(_primary.AliveAt);
        if (_role is not ReplicaRole.Candidate && !_primary.IsSuspected && silence < ElectionTimeout)
        {
            TickAfter(Later(ElectionTimeout - silence));
            return;
        }

        EndIfMisnamed();
        LookForMovedGroup();
        if (DiskStalls || _isStopping || !MayElect)
        {
            TickAfter(RandomElectionTimeout());
            return;     // with a stalled disk, this replica's own vote would not become durable
        }

        if (!MayVote)
        {
            // The promise holds even if a membership event says that the primary is gone. The promises of all members end at about the same time, so a random delay keeps them from asking at once.
            TickAfter(_votesFrom - Now + _settings.HeartbeatInterval * (0.1 + _random.NextDouble()));
            return;
        }

        if (!MayStand)
        {
            if (_settings.IsLossy && IsEmpty)
            {
                Forsake();
                return;
            }

            SendToOthers(JoinRequest());     // a learner that hears nothing may have been dropped, and asking again is harmless
            TickAfter(RandomElectionTimeout());
            return;
        }

        if (_role is not ReplicaRole.Candidate)
            _candidacy.Begin(Now, RandomElectionTimeout());
        Follow(default);
        _candidacy.Ask(isPreVote: true);
        _candidacy.Add(SeatOf(Id));
        SetRole(ReplicaRole.Candidate);
        Ask(new RequestVote(_settings.Id, Epoch.Next(), Id, true, false, _log.Last));
    }

    private void TickAfter(TimeSpan wait) => Timers.StartSingleTimer(ElectionTick.Instance, ElectionTick.Instance, wait);

    // At least one heartbeat interval, because the clock may run slower than the timers.
    private TimeSpan Later(TimeSpan wait) => wait > _settings.HeartbeatInterval ? wait : _settings.HeartbeatInterval;

    private void StartElection(bool handOver = false)
    {
        _records.Vote(Epoch.Next(), Id);
        _meter.Election();
        _candidacy.OnVoteCast();
        _handedOver = handOver;
        Follow(default);
        _candidacy.Ask(isPreVote: false);
        SetRole(ReplicaRole.Candidate);
        _store.Save();
        Ask(new RequestVote(_settings.Id, Epoch, Id, false, handOver, _log.Last));
    }

    private void Ask(RequestVote request)
    {
        foreach (var member in _views.Everyone)
        {
            if (member.Node != Id.Node)
                Send(member.Node, request);
        }

        LogVote(request, refusal: null);
        TickAfter(AskAgainAfter());
        CountVotes();
    }

    private TimeSpan AskAgainAfter()
    {
        if (!_candidacy.IsPreVote)
            return RandomVoteTimeout();
        // The same membership event usually reaches the other members a moment later. They will agree soon, so the candidate does not wait for a whole time-out.
        if (_primary.IsSuspected && Now - _candidacy.Since < ElectionTimeout)
            return _settings.HeartbeatInterval;
        // The first pre-vote only looks for a quorum, so that a node that is cut off learns of it early. Votes are asked for when the primary has been silent for long enough.
        var wait = _candidacy.ElectAfter - SilenceSince(_primary.AliveAt);
        return wait > TimeSpan.Zero ? Later(wait) : RandomElectionTimeout();
    }

    // A vote counts only when it is on the voter's disk.
    private TimeSpan RandomVoteTimeout() =>
        ForDisks(new TimeSpan(Math.Max(ElectionTimeout.Ticks, _candidacy.VoteTimeout(_settings.ElectionTimeout).Ticks)))
        * (1 + _random.NextDouble());

    /// <summary>True when this replica cannot reach a quorum, as far as it knows. Then no replica on its side of a partition can serve.</summary>
    public override bool IsCutOff => _quorumLost
        || (_role is ReplicaRole.Candidate && AnswersAreDue && !_views.IsQuorum(m => IsOwn(m) || _candidacy.HasReached(SeatOf(m))));

    // A hand-over has no pre-vote. So its first answers are votes, which wait for the disks of the voters.
    private bool AnswersAreDue =>
        Now - _candidacy.Since > (_candidacy.IsPreVote ? 2 * _settings.HeartbeatInterval : ForDisks(_candidacy.ElectAfter));

    private void OnVote(Vote m)
    {
        _candidacy.Reached(SeatOf(m.From));
        HearOf(m.HeardOf);
        if (m.Pre != _candidacy.IsPreVote || !m.Granted || m.Epoch != (m.Pre ? Epoch.Next() : Epoch))
            return;
        _candidacy.Add(SeatOf(m.From));
        CountVotes();
    }

    // A candidate's own vote counts when it is durable, like every vote.
    private void CountOwnVote()
    {
        if (_candidacy.IsPreVote || !PromiseIsDurable || _records.Promise.VotedFor != Id)
            return;
        _candidacy.Add(SeatOf(Id));
        CountVotes();
    }

    // A data folder keeps the promise, whichever member id it has now. In a lossy group the node keeps the promise, and keeps nothing else.
    private (NodeId, Incarnation) SeatOf(MemberId id) => (id.Node, _settings.IsLossy ? default : id.Incarnation);

    private void CountVotes()
    {
        if (!_views.IsQuorum(m => _candidacy.Has(SeatOf(m))))
            return;
        if (_candidacy.IsPreVote)
        {
            if (!_candidacy.GivesWay && (_primary.IsSuspected || SilenceSince(_primary.AliveAt) >= _candidacy.ElectAfter))
                StartElection();
        }
        else if (!DiskStalls && _candidacy.Has(SeatOf(Id)))       // without its own durable vote, a restarted primary could win the same epoch again
        {
            EnterPrimary();     // a primary whose disk stalls would have to fall silent at once
        }
    }

    // When the entry of the committed view is cut from the log, the position of the cut takes its place. Entries up to the cut are committed as well.
    private LogPosition CommittedView => _log.At(Math.Max(_views.CommittedIndex, _log.Base.Position.Index)).Position;

    /// <summary>
    /// The position that a candidate's log must reach to get this replica's vote. It is the end of this replica's own log, unless a committed view leaves out its data folder.
    /// Then the position of that view is enough, whether the view is in this log or was only reported, because the logs of that view's members decide what follows.
    /// A reported view still counts after a late message has given this replica its old id back.
    /// </summary>
    private LogPosition MustHave
    {
        get
        {
            var hasVote = IsVoter || (_records.LeftOutBy <= CommittedView && _views.IsVoter(_environment.Node, _environment.Incarnation));
            var known = hasVote ? _log.Last : CommittedView;
            return _settings.IsLossy ? _log.Last : _records.LeftOutBy > known ? _records.LeftOutBy : known;
        }
    }

    // When messages take longer than the random delays, pre-votes cross, and both candidates would vote for themselves.
    private void GiveWayTo(RequestVote rival)
    {
        var goesFirst = rival.Last > _log.Last || rival.From.Node.CompareTo(Id.Node) < 0;
        if (goesFirst && _candidacy.TryGiveWay() && _primary.IsSuspected)
            TickAfter(_settings.ElectionTimeout);
    }

    private void OnRequestVote(RequestVote m)
    {
        if (_views.IsEmpty && !_settings.IsLossy)
        {
            LogVote(m, VoteRefusal.HasNoView);
            return;
        }

        if (_views.IsRemoved(m.From, CommittedView))
        {
            LogVote(m, VoteRefusal.NotMember);
            Send(m.From.Node, new NotMember(_settings.Id, Epoch, Id, m.From, CommittedView));
            return;
        }

        OfferVacancy(m.From);

        // A replica votes even when it was told that it is out of the group. Members that do not know yet that the view without it is committed need its vote.
        var me = Id.IsNone ? new MemberId(_environment.Node, _environment.Incarnation, LogPosition.Zero) : Id;
        var upToDate = m.Last >= MustHave;
        if (m.Pre)
        {
            // A replica that leads, or that hears a primary, refuses a pre-vote, unless a membership event says that the primary is gone.
            var satisfied = _role is ReplicaRole.Primary || (!_primary.Present.IsNone && !_primary.IsSuspected && SilenceSince(_primary.AliveAt) < ElectionTimeout);
            var granted = upToDate && !satisfied && MayVote && m.Epoch > Epoch;
            Send(m.From.Node, new Vote(_settings.Id, granted ? m.Epoch : Epoch, me, true, granted) { HeardOf = _heardOf });
            if (granted && _role is ReplicaRole.Candidate)
                GiveWayTo(m);
            if (!granted)
                LogVote(m, WhyRefused(m, upToDate, hearsPrimary: satisfied));
            return;
        }

        if (upToDate && _records.Promise.VotedFor.IsNone && _role is not ReplicaRole.Primary && (MayVote || m.HandOver))
        {
            _records.Vote(m.Epoch, m.From);
            _candidacy.OnVoteCast();
            TickAfter(RandomVoteTimeout());
        }

        SendAfterSave(m.From.Node, new Vote(_settings.Id, Epoch, me, false, _records.Promise.VotedFor == m.From) { HeardOf = _heardOf });
        if (_records.Promise.VotedFor != m.From)
            LogVote(m, WhyRefused(m, upToDate, hearsPrimary: false));
    }

    private VoteRefusal WhyRefused(RequestVote request, bool isUpToDate, bool hearsPrimary) => request switch
    {
        _ when _role is ReplicaRole.Primary => VoteRefusal.IsPrimary,
        _ when hearsPrimary => VoteRefusal.HearsPrimary,
        _ when !isUpToDate => VoteRefusal.ShorterLog,
        { Pre: true } when request.Epoch <= Epoch => VoteRefusal.OldEpoch,
        { Pre: false } when !_records.Promise.VotedFor.IsNone => VoteRefusal.HasVoted,
        _ => VoteRefusal.LeaseRuns,
    };

    private void LogVote(RequestVote request, VoteRefusal? refusal)
    {
        var isNews = _electionLog.IsNews(request, refusal);
        if (!isNews && !_logger.IsDebugEnabled)
            return;
        var vote = $"a {(request.Pre ? "pre-vote" : "vote")} for epoch {request.Epoch}";
        var line = refusal is { } reason
            ? $"{_environment.Node} refuses {request.From.Node} {vote}: {TextOf(reason, request)}"
            : $"{_environment.Node} asks for {vote} with its log at {request.Last}";
        if (isNews)
            LogElection(line);
        else
            _logger.Debug("[{0}] {1}", _settings.Id, line);
    }

    private string TextOf(VoteRefusal refusal, RequestVote request) => refusal switch
    {
        VoteRefusal.LogIsClosed => "its log is closed for a change of the protocol",
        VoteRefusal.HasNoView => "it has not joined the group",
        VoteRefusal.NotMember => "the candidate is no member any more",
        VoteRefusal.OldEpoch => $"it is in epoch {Epoch} already",
        VoteRefusal.ShorterLog => $"the candidate's log ends at {request.Last}, and must reach {MustHave}",
        VoteRefusal.IsPrimary => "it is the primary",
        VoteRefusal.HearsPrimary => $"it still hears the primary {_primary.Present}",
        VoteRefusal.HasVoted => $"it has voted for {_records.Promise.VotedFor.Node}",
        _ => "the lease of the last primary may still run",
    };
}
