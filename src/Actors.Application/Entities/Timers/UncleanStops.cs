using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.EntityRuntime;

/// <summary>Knows when a member may last have stopped uncleanly. It has no mailbox, and runs in Akka's publisher.</summary>
/// <remarks>A wrong guess costs marks, or one more death. A late clock corrects itself, because each start is later.</remarks>
internal sealed class UncleanStops(ExtendedActorSystem system, FastFailover? failover) : MinimalActorRef
{
    private readonly long _startedAt = Now;
    private long _downedAt;

    public override ActorPath Path => field ??= system.Provider.TempPath();

    public override IActorRefProvider Provider => system.Provider;

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Only the roster of fast failover remembers how the processes before this one have ended.</summary>
    private bool WasLastStopOrderly => failover is { WasLastStopOrderly: true };

    public void Subscribe() => Cluster.Get(system)
        .Subscribe(this, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberDowned), typeof(ClusterEvent.MemberRemoved));

    /// <param name="time">In milliseconds since 1970.</param>
    public bool MayHaveHappenedAfter(long time) => time < Volatile.Read(ref _downedAt) || (time < _startedAt && !WasLastStopOrderly);

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is ClusterEvent.MemberDowned or ClusterEvent.MemberRemoved { PreviousStatus: not MemberStatus.Exiting })
            Volatile.Write(ref _downedAt, Now);
    }
}
