using Actors.Membership;
using Actors.Replication.Client;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

// The groups that this node does not belong to.
internal sealed partial class ReplicationNode
{
    private readonly GroupsElsewhere _elsewhere;

    private void OnMessageWithoutReplica(ReplicationMessage m)
    {
        if (!_elsewhere.Contains(m.Group) || (m is Probe && HasRoot && !_groups[m.Group].IsLossy && !IsRecordedHere(m.Group)))
            return;
        if (m is Awake or Append or RequestVote || (m is Probe && IsFounder(_groups[m.Group]) && _elsewhere.MayAsk(m.Group, Now)))
            AskAgain(m.Group);      // the sender counts on this node, or needs the answers of all initial members
        else if (m is Probe probe && _groups[m.Group] is { HasDefaultMembers: true } group && !group.InitialMembers.Contains(_environment.Node))
            _elsewhere.AnswerEmpty(probe);      // the founder need not wait for this node
        else
            _elsewhere.Answer(m);
    }

    /// <summary>Starts a replica that asks the group whether this node belongs to it by now.</summary>
    private void AskAgain(GroupId group)
    {
        _elsewhere.Asked(group, Now);
        if (!_replicas.ContainsKey(group))
            StartReplica(group);
    }

    // No leader is left that could take this node in.
    private void OnRebuild(GroupId group, Operations.AcceptLoss loss)
    {
        if (_elsewhere.Remove(group))
            ClientOf(group).Tell(new HomeChanged(_environment.Node));
        if (!_replicas.ContainsKey(group))
            StartReplica(group);
        OnForReplica(new ForReplica(group, loss));
    }

    private void OnElsewhereTick()
    {
        if (_elsewhere.AskedFirst is not { } group)
            return;
        AskAgain(group);
        foreach (var missed in _groups.Keys.Where(id => _elsewhere.Contains(id) && IsRecordedHere(id)).ToList())
            AskAgain(missed);
        Timers.StartSingleTimer(ElsewhereTick.Instance, ElsewhereTick.Instance, _elsewhere.Pause);
    }

    private void NoteWhetherHere(GroupId group, ReplicaRole role)
    {
        if (role is ReplicaRole.Outside)
        {
            if (!_elsewhere.Contains(group))
                _logger.Info("[{0}] {1} does not belong to the group", group, _environment.Node);
            _elsewhere.Asked(group, Now);
            _clients.GetValueOrDefault(group)?.Tell(new HomeChanged(default));
            if (!Timers.IsTimerActive(ElsewhereTick.Instance))
                Timers.StartSingleTimer(ElsewhereTick.Instance, ElsewhereTick.Instance, _elsewhere.Pause);
        }
        else if (role is not ReplicaRole.Joining && _elsewhere.Remove(group))
        {
            _clients.GetValueOrDefault(group)?.Tell(new HomeChanged(_environment.Node));
        }
    }

    private sealed class ElsewhereTick : INoSerializationVerificationNeeded
    {
        public static readonly ElsewhereTick Instance = new();
    }
}
