using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

// A replica that hangs or keeps failing in its state machine cannot say so. The node reports it, or the replica would seem to be lost.
internal sealed partial class ReplicationNode
{
    private readonly Dictionary<GroupId, MachineWatchdog> _watchdogs = [];
    private readonly StrikeReporter? _strikes;

    private MachineFault? MachineFaultOf(GroupId group) =>
        _roles.GetValueOrDefault(group) is ReplicaRole.OutOfService ? null : _watchdogs.GetValueOrDefault(group)?.Fault;

    private void OnWatchdogTick()
    {
        WatchSpace();
        _strikes?.OnTick(_groups.Keys, ClientOf);
        if (_environment.DiskWatch is { IsStuck: true })
            return;     // a call may wait for the disk
        foreach (var (group, watchdog) in _watchdogs)
        {
            if (watchdog.Tick() is { } hang)
                _logger.Error("[{0}] {1}", group, hang.Line);
        }
    }

    private void ReportFault(StatusRequest m, MachineFault fault)
    {
        var status = RetiredReplica.StatusOf(_environment, m.Group, fault.Line, fault.Condition);
        _environment.Peers.Client(m.ReplyTo).Tell(new StatusReply(m.Group, m.Number, status), ActorRefs.NoSender);
    }
}
