using Actors.Membership;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>A node that stops in order asks the primary for a view without its member. It still belongs to the group.</summary>
/// <remarks>A primary that stops first decides on all such requests, its own included. Then it hands over to a member that stays.</remarks>
internal sealed partial class PrimaryBackupReplica
{
    /// <summary>A node that has announced its stop may run for so long, while the rest of its application stops.</summary>
    private static readonly TimeSpan StopDuration = TimeSpan.FromSeconds(10);

    private readonly List<HandOverRequest> _leaves = [];                // at the primary: at most one request of each node
    private readonly Dictionary<NodeId, TimeSpan> _goneUntil = [];      // members that may still answer, but cannot be counted on
    private Epoch? _leaveDecidedIn;
    private (NodeId Primary, TimeSpan At) _askedToLeave;

    // ---- The replica that stops ----

    private bool MayAskToLeave => !_settings.IsLossy && !HasRivals && _views.Everyone.Contains(Id);

    private bool WantsToLeave =>
        MayAskToLeave
        && ((_leaveDecidedIn is null && (!IsVoter || !_views.MembersSettled || _views.Newest.Members.Count > FewestAfterStop))
            || (_leaveDecidedIn != Epoch && WouldDelayWrites));

    // Such a member may have to stay in the view. The primary must still hear of its stop, also the successor of this replica.
    private bool WouldDelayWrites => !IsLeader && !_idleness.IsIdle && _settings.Commit is CommitRule.All && MayShrink();

    protected override bool PursueStop()
    {
        if (!IsLeader && !WantsToLeave)
            return true;
        Wake(PrepareToStop.Instance);
        if (WantsToLeave)
            AskToLeave();
        if (!IsLeader)
            return SilenceSince(_primary.AliveAt) >= _settings.ElectionTimeout && StoppingFor >= _settings.ElectionTimeout;
        var isDeciding = (WantsToLeave || _leaves.Count > 0) && StoppingFor < ReplicationNode.StopLimit / 2;
        if (isDeciding || !_successor.IsNone)
            return false;
        if (_followers.All.Where(f => _views.Newest.IsMember(f.Id) && Stays(f.Id)).MaxBy(f => f.Match) is not { } next)
            return true;
        CountAsGone(next.Id.Node);      // if it does not take over, another member is asked
        HandOver(next.Id.Node);
        return !IsLeader && !WantsToLeave;
    }

    private void AskToLeave()
    {
        var primary = _primary.Present;
        if (primary.IsNone || (primary == _askedToLeave.Primary && Now - _askedToLeave.At < _settings.HeartbeatInterval))
            return;
        _askedToLeave = (primary, Now);
        var address = _environment.Peers.AddressOf(Context.Parent);
        Send(primary, new HandOverRequest(_settings.Id, address, _environment.Run, primary) { Leaving = Id });
    }

    // Only a replica that no longer leads answers with a refusal.
    private void OnLeaveAnswered(OperatorReply m)
    {
        if (m.Number == _environment.Run && m.Refusal.Length == 0)
            _leaveDecidedIn = Epoch;
    }

    private bool WouldJoinWhileStopping(object message) =>
        _isStopping && IsJoining && message is ProbeTick or Probed or Append or RootChanged;

    // ---- The primary ----

    private void OnLeaveRequest(HandOverRequest m)
    {
        _leaves.RemoveAll(other => other.Leaving.Node == m.Leaving.Node);
        _leaves.Add(m);
        if (m.Leaving == _successor)
            _successor = default;       // it declines, so the writes need not wait for the end of the hand-over
        DecideLeaves();
    }

    /// <summary>Decides one request at a time. It is answered when the view without the member is committed, or when it stays.</summary>
    private void DecideLeaves()
    {
        while (_leaves.Count > 0 && MayChangeMembers && _successor.IsNone)
        {
            var request = _leaves.Find(m => !_views.Newest.Includes(m.Leaving)) ?? _leaves[0];
            var (id, view) = (request.Leaving, _views.Newest);
            if (!view.Includes(id))
            {
                Dismiss(id.Node, id);
            }
            else if (WhyStays(id, view, Stays) is { } why)
            {
                _logger.Info("[{0}] {1} stops, and stays in the view: {2}", _settings.Id, id.Node, why);
                CountAsGone(id.Node);
                _followers.Find(id)?.StopsUntil = Now + StopDuration;
            }
            else
            {
                ChangeView(view.Without(id));
                continue;
            }

            _leaves.Remove(request);
            Reply(request.ReplyTo, new OperatorReply(_settings.Id, request.Number, ""));
        }
    }

    private bool HasStopped(Progress follower) =>
        Now < follower.StopsUntil && !_isStopping && follower.OwesSince <= Now - _settings.HeartbeatInterval;

    private bool Stays(MemberId member) => Answers(member) && Now >= _goneUntil.GetValueOrDefault(member.Node);

    private void CountAsGone(NodeId node) => _goneUntil[node] = Now + _settings.ElectionTimeout + _settings.KickAfter;
}
