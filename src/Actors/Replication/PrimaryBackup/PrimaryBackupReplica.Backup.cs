using Actors.Membership;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>Backups and learners take entries from the primary, save and acknowledge them, and apply those that are committed.</summary>
internal sealed partial class PrimaryBackupReplica
{
    private void EnterBackup(NodeId primary)
    {
        Follow(primary);
        SetRole(IsVoter ? ReplicaRole.Backup : ReplicaRole.Learner);
        _store.Save();
        StartHeartbeat();
        Timers.StartSingleTimer(ElectionTick.Instance, ElectionTick.Instance, RandomElectionTimeout());
    }

    private void Follow(NodeId primary)
    {
        _primary.Follow(primary, Now);
        _upstream.Forget();
        _freshness.ForgetClaims();
        _transfer.StopCatchUp();
        _traces.End();
        EndIdleness();
    }

    private void OnAppend(Append m)
    {
        if (m.To != Id)
        {
            // A member may have been kicked and taken in again under a new id before it noticed. All other messages to another id are meant for an earlier run.
            if (m.To.Node == Id.Node && m.To.Incarnation == Id.Incarnation && (m.To.Joined > Id.Joined || KnowsAnotherHistory(m)))
                OnAppendWhileJoining(m);
            else if (m.To.Node == Id.Node && KnowsAnotherHistory(m))
                _misnamedIn = m.Epoch;
            return;
        }

        _misnamedIn = Epoch.Zero;
        if (_role is ReplicaRole.Candidate || _primary.Present != m.From.Node)
            EnterBackup(m.From.Node);
        if (!_idleness.IsIdle)
        {
            _meter.Heard(Now - _primary.AliveAt, Now, _settings.HeartbeatInterval);
            _patience.Heard(SilenceSince(_primary.AliveAt), Now);
        }

        _primary.Heard(Now);
        _quorumLost = false;
        _candidacy.OnPrimaryFound();
        PromiseNoVote(m.Promise);
        HearOf(new LogPosition(m.Epoch, m.Applied));
        if (!Reconcile(m) || !Take(m))
            return;
        GoIdleWith(m);
        if (_role is ReplicaRole.Learner && IsVoter)
            SetRole(ReplicaRole.Backup);
        SaveAndAcknowledge(m);
    }

    protected override void OnSourceBusy() => _primary.Vouched(Now);

    private void OnTakeOver(TakeOver m)
    {
        if (m.To != Id || !IsVoter || DiskStalls || !MayElect)
            return;
        if (_isStopping && MayAskToLeave)
        {
            AskToLeave();       // its node would end while it leads
            return;
        }

        _logger.Info("[{0}] {1} hands over to {2}", _settings.Id, m.From.Node, _environment.Node);
        _primary.HandedOver();
        _candidacy.Begin(Now, ElectionTimeout);     // the voters get time to answer before clients hear that there is no quorum
        StartElection(handOver: true);
        if (_views.IsRemoved(m.From, CommittedView))        // it is asked for no vote, so it would keep its clients waiting
        {
            var id = _views.Committed.Nodes.Contains(m.From.Node) ? m.From : default;
            Send(m.From.Node, new NotMember(_settings.Id, Epoch, Id, id, CommittedView));
        }
    }
}
