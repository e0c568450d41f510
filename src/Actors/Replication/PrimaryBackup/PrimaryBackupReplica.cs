using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Akka.Actor;
using Akka.Event;
using static Actors.Replication.ReplicaRole;

namespace Actors.Replication.PrimaryBackup;

/// <summary>One replica of a primary-backup group that elects its primary. The primary orders entries, backups save and acknowledge them, and the primary answers the clients.</summary>
/// <remarks>
/// Log replication, elections and commits after Ongaro and Ousterhout (ATC 2014) and Ongaro's dissertation (pre-vote 9.6, check-quorum 6.2, transfer of leadership 3.10).
/// Two parts are this project's own: commits by all members, and views that count together until the later one is committed (<see cref="Views"/>).
/// This file has the message table. The handlers of each role are in a file of their own.
/// <code>
/// Joining ─ taken in ─► Backup ─ silence ─► Candidate ─ quorum ─► Primary
///    ▲                   │  ▲                   │                   │
///    └──── NotMember ────┘  └─── higher epoch, or quorum lost ──────┘
/// </code>
/// </remarks>
internal sealed partial class PrimaryBackupReplica : Replica
{
    private readonly Views _views;
    private readonly Random _random;
    private readonly PrimaryWatch _primary = new();
    private bool _quorumLost;                   // this replica tried to reach a quorum and failed, so clients on this side need not wait

    public PrimaryBackupReplica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer) : base(environment, settings, writer)
    {
        _views = new Views { Electors = Electors };
        _random = new Random(environment.Seed);
    }

    /// <summary>True when this replica votes. A member that only a pending view leaves out still votes. It may have to lead until that view is committed, because it may be the only one with its log.</summary>
    private bool IsVoter => _views.IsVoter(Id);

    protected override NodeId Source => _primary.Present;

    public override NodeId Leader => _primary.Present;

    public override NodeId KnownLeader
        => _role is ReplicaRole.Primary || _idleness.IsIdle || SilenceSince(_primary.AliveAt) < ElectionTimeout ? _primary.Present : default;

    public override View? View => _views.IsEmpty ? null : _views.Newest;

    public static Props Props(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
        => LocalProps.Create(() => new PrimaryBackupReplica(environment, settings, writer));

    protected override void PreStart()
    {
        Recover();
        RequireOwnViews();
        MeasureLease();
        _votesFrom = Now + _records.Promise.NoVoteFor;
        if (Id.IsNone)
            EnterJoining();
        else if (_environment.IsFirstRunOfMode)
            BeginMode();
        else
            EnterBackup(default);
        if (HasRivals)
            EnterParted();
    }

    // A log that was written under the directory has only the founding view. An election in that view could lose committed entries.
    private void RequireOwnViews() => InvariantViolation.Require(
        Changed is not null || _environment.Store.Get(Storage.Table.Meta, _store.Keys.Record) is not { } record
            || GroupRecord.Decode(record).Epoch < _log.Last.Epoch,
        $"group '{_settings.Id}' was founded with authority = directory, this node is configured with authority = self; use the founding protocol and authority");

    // The first epoch of a mode needs no election: the change names its primary, and all logs are equal.
    private void BeginMode()
    {
        if (_records.Promise.VotedFor == Id)
            EnterPrimary();
        else
            EnterBackup(_records.Promise.VotedFor.Node);
    }

    // ---- Messages ----

    protected override void DispatchByRole(object message)
    {
        switch (_role, message)
        {
            // A write. The primary orders and sends it, the backups acknowledge it, and the primary commits it.
            case (Primary, Requests m): OnRequests(m); break;
            case (Primary, Pump): OnPump(); break;
            case (Backup or Learner or Candidate, Append m): OnAppend(m); break;
            case (Backup or Learner, AckDue): OnAckDue(); break;
            case (Primary, Appended m): OnAppended(m); break;
            case (Primary, Append m): throw new InvariantViolation($"two primaries in epoch {m.Epoch}: {Id} and {m.From}");
            case (_, Requests m): OnRequestsElsewhere(m); break;

            // A backup that lacks entries gets them again, or gets the state.
            case (Primary, Mismatch m): OnMismatch(m); break;
            case (Backup or Learner, StateOffer m): OnStateOffer(m); break;
            case (Primary, FetchState m): _transfer.Senders.OnFetch(m); break;
            case (Backup or Learner, StateChunk m): _transfer.OnChunk(m); break;
            case (Backup or Learner, StateReceived m): _transfer.OnReceived(m); break;

            // Failure detection. A PeerHint is a membership event of Akka.Cluster.
            case (Primary, HeartbeatTick): OnHeartbeatTick(); break;
            case (Primary, PeerHint m): OnMemberHint(m); break;
            case (_, HeartbeatTick): WatchPrimary(); break;
            case (_, PeerHint m): OnPeerHint(m); break;

            // An election.
            case (Backup or Learner or Candidate, ElectionTick): OnElectionTick(); break;
            case (_, RequestVote m) when MayElect: OnRequestVote(m); break;
            case (_, RequestVote m): LogVote(m, VoteRefusal.LogIsClosed); break;
            case (Candidate, Vote m): OnVote(m); break;
            case (Backup or Learner or Candidate, TakeOver m): OnTakeOver(m); break;

            // The start of a group, and nodes that join it.
            case (Joining, ProbeTick): OnProbeTick(); break;
            case (Joining, RootChanged) when IsBegunByRoot: BeginOrJoin(); break;
            case (_, Probe m): OnProbe(m); break;
            case (Joining, Probed m) when !IsBegunByRoot: OnProbed(m); break;
            case (Primary, Join m): OnJoin(m); break;
            case (_, Join m): NoteSubstitute(m); break;
            case (Joining, Append m): OnAppendWhileJoining(m); break;
            case (_, NotMember m): OnNotMember(m); break;

            // Operators, and nodes that stop.
            case (Primary, HandOverRequest { Leaving.IsNone: false } m): OnLeaveRequest(m); break;
            case (Primary, HandOverRequest m): OnHandOverRequest(m); break;
            case (Primary, MembersRequest m): OnMembersRequest(m); break;
            case (_, HandOverRequest m): RefuseOperator(m.ReplyTo, m.Number); break;
            case (_, MembersRequest m): RefuseOperator(m.ReplyTo, m.Number); break;
            case (_, OperatorReply m): OnLeaveAnswered(m); break;
            case (_, AcceptLoss m): OnAcceptLoss(m); break;
            case (_, MeetTick): OnMeetTick(); break;

            // An idle group.
            case (_, IdleUnder m): _idleness.MayTell(m.Run); break;
            case (Backup, PrimaryIsLate m): OnPrimaryIsLate(m); break;
            case (_, NodeBeat): Context.Parent.Tell(message); break;

            // The fence has done all that these ask for: it has adopted the epoch, or woken the group.
            case (_, Stale or Awake or WakeUp or RoundIsLate): break;

            // These were meant for another role.
            case (_, AckDue): _upstream.Unschedule(); break;
            case (_, Pump or Append or Appended or Mismatch or StateOffer or FetchState or StateChunk or StateReceived): break;
            case (_, ElectionTick or Vote or TakeOver or ProbeTick or Probed or RootChanged or PrimaryIsLate): break;
            default: Unhandled(message); break;
        }
    }

    /// <summary>Also wakes an idle group, and compares the accepted losses before the epochs.</summary>
    protected override bool PassFence(object message)
    {
        var mayBeIdle = _idleness.IsIdle || _idleness.HasAsked;
        if (mayBeIdle && EndsIdleness(message))
            Wake(message);
        if (message is ReplicaMessage m && !IsOfThisGroup(m))
            return false;
        return base.PassFence(message) && !WouldJoinWhileStopping(message);
    }

    private void RefuseOperator(string client, long number)
        => Reply(client, new OperatorReply(_settings.Id, number, $"{_environment.Node} is not the primary of group '{_settings.Id}'"));

    /// <summary>Tells the sender of a lower epoch about the later one. Adopts a higher epoch before the message is handled. False when the message must be dropped.</summary>
    protected override bool CheckEpoch(ReplicaMessage m)
    {
        if (m.Group != _settings.Id || m is RequestVote { Pre: true } or Vote { Pre: true, Granted: true })
            return m.Group == _settings.Id;      // a pre-vote asks about an epoch that no replica has begun, so it changes nothing
        if (m.Epoch < Epoch)
        {
            if (m is RequestVote request)
                LogVote(request, VoteRefusal.OldEpoch);
            if (m is Append or RequestVote or TakeOver)
                Send(m.From.Node, new Stale(_settings.Id, Epoch, Id));
            return m is NotMember;
        }

        if (m.Epoch > Epoch)
        {
            _logger.Debug("[{0}] epoch {1} after {2}: {3} from {4}", _settings.Id, m.Epoch, Epoch, m.GetType().Name, m.From);
            _records.Vote(m.Epoch, default);
            if (_role is ReplicaRole.Primary or ReplicaRole.Candidate)
                EnterBackup(default);
            else
                Follow(default);
        }

        return true;
    }

    /// <summary>A candidate follows nobody, but still waits for its last primary until it asks for votes.</summary>
    private NodeId AwaitedPrimary => _role is ReplicaRole.Candidate && _candidacy.IsPreVote ? _primary.Last : _primary.Present;

    // The two directions have a connection each. A primary that is still heard has only lost one of them.
    private void WatchPrimary()
    {
        NoteTick();
        if (!_primary.IsSuspected && !AwaitedPrimary.IsNone && Now - _primary.AliveAt > 2 * _settings.HeartbeatInterval
            && _environment.Peers is IClosedPeers peers && peers.HasClosed(AwaitedPrimary))
        {
            OnPeerHint(new PeerHint(AwaitedPrimary, Suspected: true));
        }
    }

    private void OnPeerHint(PeerHint m)
    {
        if (m.Node != _primary.Present && m.Node != AwaitedPrimary)
            return;
        var hurries = _role is ReplicaRole.Backup
            || (_role is ReplicaRole.Candidate && _candidacy is { IsPreVote: true, GivesWay: false } && !_primary.IsSuspected);
        _primary.IsSuspected = m.Suspected;
        if (m.Suspected && hurries && IsVoter)
            Timers.StartSingleTimer(ElectionTick.Instance, ElectionTick.Instance, _settings.HeartbeatInterval * _random.NextDouble());
    }

    // A committed view without this id, or without this node, is final. The sender knows that the view is committed.
    private void OnNotMember(NotMember m)
    {
        if (IsJoining)
        {
            if (m.Removed.IsNone)
                StayOutside();
            return;
        }

        if (m.Removed != Id && !(m.Removed.IsNone && Id.Joined <= m.View))
            return;
        if (m.View <= CommittedView && _views.CommittedIndex > 0 && _views.Committed.Includes(Id))
            return;     // the sender did not know the later committed view that includes this member; a removed id never comes back, so this one was not removed
        if (!_isStopping && !m.Removed.IsNone)
            _logger.Warning("[{0}] {1} is no longer a member; joining again", _settings.Id, Id);
        JoinAnew(m.View);
    }

    private void JoinAnew(LogPosition view)
    {
        _records.LoseId(view);
        EnterJoining();
    }

    // ---- Views, in the log ----

    protected override View? LastCommittedView => _views.IsEmpty ? null : _views.Committed;

    protected override void OnRecovered(View view, long index) => _views.Recover(index, view);

    protected override void OnViewEntry(long index, View view) => _views.Append(index, view);

    protected override void OnRemoved(long from) => _views.Truncate(from);

    protected override void OnCommitted(long index)
    {
        var viewBefore = _views.CommittedIndex;
        _views.Commit(index);
        if (_views.CommittedIndex != viewBefore)
            _records.NoteCommit();
        if (_views.CommittedIndex != viewBefore && Standing.IsWatched)
            PresentStanding().ReportCommit();
    }

    protected override void OnDurable()
    {
        switch (_role)
        {
            case ReplicaRole.Backup or ReplicaRole.Learner: AcknowledgeSoon(); break;
            case ReplicaRole.Candidate: CountOwnVote(); break;
            case ReplicaRole.Primary: AdvanceCommit(); break;
        }
    }

    private void SetRole(ReplicaRole role)
    {
        if (_role is ReplicaRole.Primary && role is not ReplicaRole.Primary)
            LeavePrimary();
        TakeRole(role);
    }

    private void StartHeartbeat()
    {
        _pauses.Begin(Now);
        Timers.StartPeriodicTimer(HeartbeatTick.Instance, HeartbeatTick.Instance, _settings.HeartbeatInterval);
    }

    private void StopHeartbeat()
    {
        _pauses.End();
        Timers.Cancel(HeartbeatTick.Instance);
    }

    /// <summary>The time-out in force: the configured one, or a longer one on a busy machine.</summary>
    private TimeSpan ElectionTimeout => SilenceLimit;

    private TimeSpan RandomElectionTimeout() => ElectionTimeout * (1 + _random.NextDouble());

    private sealed class ElectionTick : INoSerializationVerificationNeeded
    {
        public static readonly ElectionTick Instance = new();
    }
}
