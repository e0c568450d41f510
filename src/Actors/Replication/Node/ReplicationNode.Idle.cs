using Actors.Membership;
using Actors.Replication.PrimaryBackup;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Replication;

// One heartbeat to each other node, for all idle groups.
internal sealed partial class ReplicationNode
{
    private readonly NodeBeats _beats = new();
    private TimeSpan _beatInterval;
    private OwnPauses? _ownPauses;          // only used while groups are idle

    private void OnGoesIdle(GoesIdle m)
    {
        foreach (var node in m.On)
            _beats.Rely(m.Group, node, m.Run, m.Limit, Now);
        if (m.Run == 0)
            ReplicaOf(m.Group).Tell(new IdleUnder(_run));
        WakeBroken();
        if (_beats.Interval is not { } interval || (Timers.IsTimerActive(BeatTick.Instance) && interval >= _beatInterval))
            return;
        _beatInterval = interval;
        (_ownPauses = new OwnPauses(interval)).Begin(Now);
        Timers.StartPeriodicTimer(BeatTick.Instance, BeatTick.Instance, TimeSpan.Zero, interval);
    }

    // A client that gets no answer from a frozen primary asks a backup. That must not begin the backup's wait again.
    private void OnEndsIdleness(GroupId group)
    {
        if (_beats.LatePrimaryOf(group, Now, _ownPauses) is var (node, silence))
            ReplicaOf(group).Tell(new PrimaryIsLate(node, Now - silence));
        _beats.End(group);
    }

    private void OnBeatTick()
    {
        _ownPauses!.Tick(Now);
        if (_beats.Interval is null)
            Timers.Cancel(BeatTick.Instance);
        foreach (var (node, group) in _beats.Due)
            _environment.Peers.Replica(node, group).Tell(new NodeBeat(group, _environment.Node, _run), ActorRefs.NoSender);
        WakeBroken();
    }

    private void OnNodeBeat(NodeBeat m)
    {
        _beats.Heard(m.From, m.Run, Now);
        WakeBroken();
    }

    private void WakeBroken()
    {
        foreach (var (group, node, heardAt) in _beats.TakeBroken(Now, _ownPauses))
            ReplicaOf(group).Tell(new WakeUp(node, heardAt) { IsStarved = _ownPauses?.AreFrequent(Now) ?? false });
    }

    private sealed class BeatTick : INoSerializationVerificationNeeded
    {
        public static readonly BeatTick Instance = new();
    }
}
