using Actors.Timing;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Keeps a replica in its place during a slow query or batch, and while it computes, installs or flushes a change.</summary>
/// <remarks>A command runs before its entry is sent. If that ended the leadership, the command would depose each leader in turn.</remarks>
internal abstract partial class Replica
{
    private readonly KeepAlive? _keepAlive;

    // A shorter time would let a slow item depose each leader without ever being blamed.
    private TimeSpan LongestWork => _environment.CallTimeout + WatchdogTick.Interval;

    /// <summary>The replica that sends entries to this one is alive. Its log may have grown meanwhile.</summary>
    protected abstract void OnSourceBusy();

    // A simulation has one thread, so nothing could run beside the work.
    private KeepAlive? NewKeepAlive(IStateMachine machine)
    {
        if (!StateGuard.HasApplicationCode(machine) || _environment.Clock is not SystemClock)
            return null;
        var scheduler = Context.System.Scheduler.Advanced;
        var interval = _settings.HeartbeatInterval;
        return new KeepAlive(_environment.Clock, interval, LongestWork, tick => scheduler.ScheduleOnce(interval, tick));
    }

    /// <summary>The rest of the present message may take long, if the group runs once.</summary>
    private void BeginWork()
    {
        if (_applier.OnceFrom > 0)
            KeepAliveDuringMessage();
    }

    private void KeepAliveDuringMessage()
    {
        if (_keepAlive is { IsWorking: false } && _isRecovered)
            _keepAlive.Begin(NewBusySignal(), _pauses.Late(Now));
    }

    // The signal runs on another thread, so it reads no field that changes.
    private Action NewBusySignal()
    {
        var busy = WithLosses(new Busy(_settings.Id, Epoch, Id) { ModeSince = ModeSince });
        var view = View;
        return () =>
        {
            if (_environment.DiskWatch is { IsStuck: true })
                return;
            foreach (var node in view?.Nodes.Where(node => node != _environment.Node) ?? [])
                _environment.Peers.Replica(node, _settings.Id).Tell(busy, ActorRefs.NoSender);
        };
    }

    // The followers' answers have waited in the mailbox.
    private void EndWork()
    {
        if (_keepAlive?.End() is not { } took || View is not { } view)
            return;
        foreach (var id in view.Members.Concat(view.Learners))
            ProgressOf(id)?.ExcuseDelay(took, Now);
    }

    private void OnBusy(Busy m)
    {
        if (m.From.Node == Source)
            OnSourceBusy();
        if (ProgressOf(m.From) is not { } follower)
            return;
        follower.Vouched(Now);
        follower.ExcuseDelay(_settings.ElectionTimeout, Now);
    }

    private TimeSpan LongestPauseSince(TimeSpan time) =>
        (2 * _settings.ElectionTimeout) + (_keepAlive?.HasWorkedLongSince(time) is true ? LongestWork : TimeSpan.Zero);
}
