using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;
using static Actors.Replication.ReplicaRole;

namespace Actors.Replication.Directed;

/// <summary>A replica of a group whose views come from an authority outside the group, for every protocol.</summary>
/// <remarks>
/// A member joins a view when its promise of the view's epoch is durable. No member serves in the view before all have joined. This file has the states
/// and the way into a view. <c>DirectedReplica.Views.cs</c> has the requests to the authority, and <c>DirectedReplica.Loss.cs</c> lets an operator accept a loss.
/// The derived classes decide which member sends to which, and when an entry is committed: <see cref="Chain.ChainReplica"/>, <see cref="PrimaryBackup.DirectedPrimaryBackupReplica"/>.
/// <code>
/// Joining ─ taken in ─► Learner ─ promoted ─┐
///    ▲                                      ▼
///    └── a view without it ── Sealed ─ all have joined ─► Head | Middle | Tail, or Primary | Backup
///                               ▲                                │
///                               └───────── a later epoch ────────┘
/// </code>
/// </remarks>
internal abstract partial class DirectedReplica : Replica
{
    protected GroupRecord? _record;     // the latest view that this replica knows; if it is a member, its promise of the epoch is on its way to the disk or durable
    protected MemberId _predecessor;    // the member that sends entries to this one; none at the head or primary
    protected bool _serving;            // true for a member of an active view
    protected TimeSpan _heardAt;        // when the predecessor was last heard; not before the entry into the view
    protected long _entered;            // the end of the log when this replica entered the view; entries that earlier views have committed are not after it
    protected long _floor = -1;         // the same index of the predecessor; -1 until the predecessor has sent it
    private Epoch _epochAtStart;        // an earlier run may have been active in the epochs up to this one
    private TimeSpan _enteredAt;
    private TimeSpan _stalledAt;        // when the disk was last found to stall; soon after that, silence of the others may be this replica's own fault

    protected DirectedReplica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer) : base(environment, settings, writer)
    {
    }

    protected override NodeId Source => _predecessor.Node;

    public override NodeId Leader => _record?.View.Members[0].Node ?? default;

    public override NodeId KnownLeader => IsCutOff ? default : Leader;

    public override View? View => _record?.View;

    /// <summary>True for the head or primary of the view that this replica knows.</summary>
    protected bool IsHead => _record?.View.Members[0] == Id;

    /// <summary>True when this replica has seen a later epoch and does not know its view. It serves nothing until it does.</summary>
    private bool IsWedged => _record is null || _record.Epoch < Epoch;

    private int MinInView => _settings.MinInViewAfterGrowth(_record!.MinInView, _record.View.Nodes.Count);

    /// <summary>True when the view has too few members for writes.</summary>
    private bool IsBelowMin => _record!.View.Members.Count < MinInView;

    // With too few copies no write is answered, not even one that was applied before.
    public override bool KnowsReplies => MayOrder;

    public override bool MayOrder => !IsBelowMin;

    protected override bool MayAnswerWrites => MayOrder;

    public override string WhyNotOrdered =>
        $"the view has {_record!.View.Members.Count} of at least {MinInView} members (min-in-view)";

    protected override long Floor => _entered;

    /// <summary>How long this replica has been in its view. Zero if an earlier run may have been active in that view.</summary>
    protected TimeSpan TimeInNewView => Epoch > _epochAtStart ? Now - _enteredAt : TimeSpan.Zero;

    protected override bool IsSettled => _serving && SilentNeighbour.IsNone;

    protected override void PreStart()
    {
        Recover();
        _epochAtStart = _environment.IsFirstRunOfMode ? Epoch.Zero : Epoch;
        _probes.Begin(NewRound());
        Timers.StartPeriodicTimer(HeartbeatTick.Instance, HeartbeatTick.Instance, _settings.HeartbeatInterval);
        var stored = _environment.Store.Get(Table.Meta, _store.Keys.Record) is { } bytes ? GroupRecord.Decode(bytes) : null;
        if (stored is null || Id.IsNone)
        {
            _record = stored;
            EnterJoining();
        }
        else if (stored.Epoch < Epoch)
        {
            _record = stored;
            Seal();
        }
        else
        {
            Enter(stored);
        }
    }

    // A chain has no followers here: its head learns their levels from its successor.
    protected override void UpdateGroupTerms()
    {
        if (_serving && IsHead)
            UpdateGroupTerms(_record!.View, _followers.All);
    }

    // ---- Parts of the derived classes ----

    /// <summary>True when this run of the member may go on in a view in which an earlier run may have been active.</summary>
    protected virtual bool MayGoOn(GroupRecord record) => true;

    /// <summary>Sets the neighbours: the member that this replica takes entries from, and the members that it sends to.</summary>
    /// <param name="record">The view.</param>
    /// <param name="mayHaveServed">True when an earlier run may have served in this view, or in the last known one.</param>
    protected abstract void Link(GroupRecord record, bool mayHaveServed);

    /// <summary>Begins to serve in the view, because all members have joined it.</summary>
    protected abstract void Serve(GroupRecord record);

    /// <summary>Called at each heartbeat: sends to the neighbours, and deals with overdue work.</summary>
    protected abstract void Beat();

    /// <summary>A member or learner that takes entries from this replica and is silent; none when all are heard.</summary>
    protected abstract MemberId SilentFollower { get; }

    // ---- Messages ----

    // A sealed member serves nothing, but its log catches up. So it takes and sends entries.
    private bool TakesEntries => _role is Backup or Middle or Tail or Learner or Sealed;

    private bool SendsEntries => _role is Primary or Head or Middle or Tail or Sealed;

    protected override void DispatchByRole(object message)
    {
        switch (message)
        {
            // A write. The head or primary orders it, and the others acknowledge it.
            case Requests m when IsLeader && !IsCutOff: OnRequests(m); break;
            case Pump when IsLeader: OnPump(); break;
            case Append m when TakesEntries: OnAppend(m); break;
            case AckDue when TakesEntries: OnAckDue(); break;
            case Appended m when SendsEntries: OnAppended(m); break;
            case Requests m: OnRequestsElsewhere(m); break;

            // A follower that lacks entries gets them again, or gets the state.
            case Mismatch m when SendsEntries: OnMismatch(m); break;
            case StateOffer m when _role is Learner: OnStateOffer(m); break;
            case FetchState m when SendsEntries: _transfer.Senders.OnFetch(m); break;
            case StateChunk m when _role is Learner: _transfer.OnChunk(m); break;
            case StateReceived m when _role is Learner: _transfer.OnReceived(m); break;

            // A failure, and the next view. A PeerHint is a membership event of Akka.Cluster.
            case HeartbeatTick: OnHeartbeatTick(); break;
            case PeerHint m: OnPeerHint(m); break;
            case AuthorityAnswered m: OnAuthorityAnswered(m); break;
            case ViewChanged m: OnViewChanged(m); break;
            case LeaseRenewed m when m.Epoch == ReadEpochs.InDoubt: TellDirectory(); break;

            // Nodes that join, and operators.
            case Probe m: OnProbe(m); break;
            case Probed m: OnProbed(m); break;
            case MembersRequest m: OnMembersRequest(m); break;
            case ChangeAnswered m: OnChangeAnswered(m); break;
            case AcceptLoss m: OnAcceptLoss(m); break;
            case LossAnswered m: OnLossAnswered(m); break;
            case HandOverRequest m: RefuseHandOver(m); break;

            // The fence has adopted the epoch of Stale, and Awake only starts a replica where there is none.
            case Stale or Awake: break;

            // These were meant for another role.
            case Pump: EndPump(); break;
            case AckDue: _upstream.Unschedule(); break;
            case Append or Appended or Mismatch or StateOffer or FetchState or StateChunk or StateReceived: break;
            case PassReads or ReadsPassed or LendState or LeaseRenewed or RootChanged: break;

            // The sender holds elections, so the settings of its node differ.
            case RequestVote or Vote or TakeOver or NotMember or Join: break;
            default: Unhandled(message); break;
        }
    }

    private void RefuseHandOver(HandOverRequest m)
    {
        var refusal = $"group '{_settings.Id}' gets its views from the directory, and the first member of a view orders the entries: "
            + "it has no hand-over";
        Reply(m.ReplyTo, new OperatorReply(_settings.Id, m.Number, refusal));
    }

    /// <summary>Compares epochs. The sender of a lower epoch is told about the later one. After a higher epoch this replica serves nothing until it has the view. False when the message must be dropped.</summary>
    protected override bool CheckEpoch(ReplicaMessage m)
    {
        if (m is ViewChanged)
            return true;
        if (Id.IsNone)
            return false;
        if (m.Epoch > Epoch)
        {
            _logger.Debug("[{0}] epoch {1} after {2}: {3} from {4}", _settings.Id, m.Epoch, Epoch, m.GetType().Name, m.From);
            Wedge(m.Epoch);
            return false;
        }

        if (m.Epoch < Epoch)
        {
            if (m is Append or PassReads)
                Send(m.From.Node, new Stale(_settings.Id, Epoch, Id));
            return false;
        }

        if (IsWedged)
            return false;
        if (!_record!.IsActive && m is PassReads)
            Enter(_record with { Joined = _record.View.Members });      // the sender serves, so all members have joined
        return true;
    }

    // ---- The way into a view ----

    /// <summary>The only way into a view. It sets the fields, neighbours, timers, log and role. It ignores a record of an earlier view, and one without news.</summary>
    private void Enter(GroupRecord record)
    {
        if (record.Epoch < _record?.Epoch || (record.Epoch < Epoch && !Id.IsNone))
            return;
        var mayHaveServed = record.Epoch <= _epochAtStart;
        var isNewEpoch = record.Epoch > (_record?.Epoch ?? Epoch.Zero);
        if (!isNewEpoch && record.Joined.Count <= _record!.Joined.Count)
            return;
        var (wasWedged, beganWedged) = (_record?.Epoch < Epoch, _record?.Epoch < _epochAtStart);
        _record = record;
        _epochLearnedAt = isNewEpoch ? Now : _epochLearnedAt;
        _records.TakeView(record);
        _losses = record.Losses;
        if (!_history.Told.SequenceEqual(_losses))
            _history.Heed(_losses);
        var me = record.View.Of(_environment.Node, _environment.Incarnation);
        if (me.IsNone)
        {
            if (!IsJoining)
                Leave();
            return;
        }

        if (record.Epoch > Epoch)
            _records.Vote(record.Epoch, default);
        else if (wasWedged && record.Epoch == Epoch && _records.Promise.VotedFor.IsNone)
            _records.Vote(Epoch, default);      // saved again with the record, so that the member joins only when it knows the view durably
        if (me != Id)
            TakeMemberId(me, record);
        if (mayHaveServed && !MayGoOn(record))
        {
            Wedge(record.Epoch.Next());
            return;
        }

        if (isNewEpoch)
        {
            Unlink();
            _talk.Await([]);
            _heardAt = Now;
            Link(record, mayHaveServed || beganWedged);
        }

        if (!record.View.IsMember(me))
            TakeRole(ReplicaRole.Learner);
        else if (!record.IsActive)
            Seal();
        else if (!_serving)
            BeginToServe(record);
        _store.Save();
        AskDirectoryIfDue();
    }

    private void BeginToServe(GroupRecord record)
    {
        _serving = true;
        Serve(record);
        _logger.Info("[{0}] {1} in view {2}: {3}", _settings.Id, _role.ToString().ToLowerInvariant(), record.Epoch, record.View);
        AdvanceCommit();
        PumpSoon();
    }

    /// <summary>Forgets the neighbours, because another view is in force or will be soon.</summary>
    protected virtual void Unlink()
    {
        (_predecessor, _serving, _floor) = (default, false, -1);
        _upstream.Forget();
        (_entered, _enteredAt) = (_log.Last.Index, Now);
        _talk.ForgetProposal();
        _transfer.StopCatchUp();
        _transfer.Senders.StopCatchUps();
    }

    /// <summary>Takes a new member id. Entries of an earlier membership stay in the log until they are known to be useless, because some of them may have been answered.</summary>
    private void TakeMemberId(MemberId me, GroupRecord record)
    {
        _logger.Info("[{0}] taken in as {1}", _settings.Id, me);
        _records.TakeId(me);
        if (me.Joined == LogPosition.Zero && _log.Last.Index == 0)
        {
            _log.Offer(LogPosition.Zero, default, [LogEntry.FromFrame(record.Genesis)], 0, OnEntry, OnRemoved);
        }
        else
        {
            SendWaitingElsewhere();
        }

        _entered = _log.Last.Index;
    }

    /// <summary>Stops all work in the present epoch, because a later one exists. The authority knows its view.</summary>
    private void Wedge(Epoch epoch)
    {
        _records.Vote(epoch, default);
        Unlink();
        Seal();
    }

    private void Seal()
    {
        if (_role is not ReplicaRole.Sealed)
            TakeRole(ReplicaRole.Sealed);
        _store.Save();
        AskDirectoryIfDue();
    }

    // Called when the view leaves out this member. The member id never comes back, but the machine may.
    private void Leave()
    {
        if (!Id.IsNone)
            _logger.Warning("[{0}] {1} is not in view {2}; joining anew", _settings.Id, Id, _record!.Epoch);
        _records.LoseId();
        Unlink();
        SendWaitingElsewhere();
        EnterJoining();
    }

    // Clients that wait for entries here are sent elsewhere, because other entries may take the place of these.
    private void SendWaitingElsewhere()
    {
        foreach (var client in _pending.Clients.Distinct())
            _clients.Redirect(client, 0);
        _pending.Clear();
    }

    private void EnterJoining()
    {
        _enteredAt = Now;
        TakeRole(ReplicaRole.Joining);
        _store.Save();
        AskDirectoryIfDue();
    }

    // ---- Entries ----

    protected void OnAppend(Append m)
    {
        if (m.To != Id || m.From != _predecessor)
            return;
        _meter.Heard(Now - _heardAt, Now, _settings.HeartbeatInterval);
        NoteSilence(_heardAt);
        _heardAt = Now;
        _suspected.Remove(m.From.Node);
        if (!Reconcile(m) || !Take(m))
            return;
        _floor = Math.Max(_floor, m.Floor);
        if (_upstream.Matched >= _floor && !DropRemnant())
            return;
        OnEntriesTaken(m);
        SaveAndAcknowledge(m);
        AdvanceCommit();
    }

    protected override void OnSourceBusy() => _heardAt = Now;

    /// <summary>Notes further content of a message whose entries were taken.</summary>
    protected virtual void OnEntriesTaken(Append m)
    {
    }

    // ---- The log has no views: the directory keeps them ----

    protected override void OnRecovered(View view, long index)
    {
    }

    protected override void OnViewEntry(long index, View view)
    {
    }

    protected override void OnRemoved(long from)
    {
    }

    private sealed class HeartbeatTick : INoSerializationVerificationNeeded
    {
        public static readonly HeartbeatTick Instance = new();
    }
}
