using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>One replica of a primary-backup group that elects its primary. The primary orders entries, backups save and acknowledge them, and the primary answers the clients.</summary>
/// <remarks>
/// Log replication, elections and commits after Ongaro and Ousterhout (ATC 2014) and Ongaro's dissertation (pre-vote 9.6, check-quorum 6.2, transfer of leadership 3.10).
/// Two parts are this project's own: commits by all members, and views that count together until the later one is committed (<see cref="Views"/>).
/// The message table of each role is in a file of its own. This file has the parts that all roles share.
/// <code>
/// Joining ─ taken in ─► Backup ─ silence ─► Candidate ─ quorum ─► Primary
///    ▲                   │  ▲                   │                   │
///    └──── NotMember ────┘  └─── higher epoch, or quorum lost ──────┘
/// </code>
/// </remarks>
internal sealed partial class PrimaryBackupReplica : Replica
{
    private readonly Views _views;
    private readonly PrimaryWatch _primary = new();
    private bool _quorumLost;                   // this replica tried to reach a quorum and failed, so clients on this side need not wait

    public PrimaryBackupReplica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer) : base(environment, settings, writer)
    {
        _views = new Views { Electors = Electors };
    }

    /// <summary>True when this replica votes. A member that only a pending view leaves out still votes. It may have to lead until that view is committed, because it may be the only one with its log.</summary>
    private bool IsVoter => _views.IsVoter(Id);

    protected override NodeId Source => _primary.Present;

    public override NodeId Leader => _primary.Present;

    public override NodeId KnownLeader
        => _role is ReplicaRole.Primary || _idleness.IsIdle || SilenceSince(_primary.AliveAt) < ElectionTimeout ? _primary.Present : default;

    public override TimeSpan Age => _role is ReplicaRole.Primary ? TimeSpan.Zero : Now - _primary.HeardAt;

    public override View? View => _views.IsEmpty ? null : _views.Newest;

    public static Props Props(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
        => Akka.Actor.Props.Create(() => new PrimaryBackupReplica(environment, settings, writer));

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
        Changed is not null || _environment.Store.Get(Storage.Table.Meta, _store.Keys.Record) is not { } record || GroupRecord.Decode(record).Epoch < _log.Last.Epoch,
        $"group '{_settings.Id}' was founded with authority = directory, this node is configured with authority = self; use the founding protocol and authority");

    // The first epoch of a mode needs no election: the change names its primary, and all logs are equal.
    private void BeginMode()
    {
        if (_records.Promise.VotedFor == Id)
            EnterPrimary();
        else
            EnterBackup(_records.Promise.VotedFor.Node);
    }

    /// <summary>Wakes an idle group, and checks losses and epoch of each message, before the table of the present role sees it.</summary>
    protected override void Handle(object message)
    {
        if ((_idleness.IsIdle || _idleness.HasAsked) && EndsIdleness(message))
            Wake(message);
        if (message is ReplicaMessage between && !(IsOfThisGroup(between) && Admit(between)))
            return;
        if (!WouldJoinWhileStopping(message))
            _table(message);
    }

    // ---- What every role answers alike ----

    protected override void Common(object message)
    {
        switch (message)
        {
            case RequestVote when !MayElect: break;
            case RequestVote m: OnRequestVote(m); break;
            case NotMember m: OnNotMember(m); break;
            case Stale or Awake or WakeUp: break;        // these have served their purpose already: the epoch was adopted, or the group was woken
            case IdleUnder m: _idleness.MayTell(m.Run); break;
            case NodeBeat: Context.Parent.Tell(message); break;
            case HeartbeatTick: WatchPrimary(); break;
            case Probe m: OnProbe(m); break;
            case HandOverRequest m: RefuseOperator(m.ReplyTo, m.Number); break;
            case MembersRequest m: RefuseOperator(m.ReplyTo, m.Number); break;
            case OperatorReply m: OnLeaveAnswered(m); break;
            case Join m: NoteSubstitute(m); break;
            case PeerHint m: OnPeerHint(m); break;
            case AcceptLoss m: OnAcceptLoss(m); break;
            case MeetTick: OnMeetTick(); break;
            case Appended or Mismatch or Vote or Append or TakeOver or Probed or StateOffer or FetchState or StateChunk or StateReceived or Pump or ElectionTick or ProbeTick: break;    // late: meant for a role that this replica has left
            default: base.Common(message); break;
        }
    }

    private void RefuseOperator(string client, long number)
        => Reply(client, new OperatorReply(_settings.Id, number, $"{_environment.Node} is not the primary of group '{_settings.Id}'"));

    /// <summary>Tells the sender of a lower epoch about the later one. Adopts a higher epoch before the message is handled. False when the message must be dropped.</summary>
    protected override bool Admit(ReplicaMessage m)
    {
        if (m.Group != _settings.Id || m is RequestVote { Pre: true } or Vote { Pre: true, Granted: true })
            return m.Group == _settings.Id;      // a pre-vote asks about an epoch that no replica has begun, so it changes nothing
        if (m.Epoch < Epoch)
        {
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

    protected override void OnRecovered(View view, long index) => _views.Recover(index, view);

    protected override void OnViewEntry(long index, View view) => _views.Append(index, view);

    protected override void OnRemoved(long from) => _views.Truncate(from);

    protected override void OnCommitted(long index)
    {
        var viewBefore = _views.CommittedIndex;
        _views.Commit(index);
        if (_views.CommittedIndex != viewBefore)
            _records.NoteCommit();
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

    private void SetRole(ReplicaRole role, Action<object> table)
    {
        if (_role is ReplicaRole.Primary && role is not ReplicaRole.Primary)
            LeavePrimary();
        Play(role, table);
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
