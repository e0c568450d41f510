using Actors.Replication;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Lets Akka's timers for gossip, removals and sharding's retries tick quickly, for a moment after a verdict or a join.</summary>
/// <remarks>
/// Short intervals in the settings would cost processor time at rest, congest a busy cluster, and hurry the orderly hand-overs too.
/// </remarks>
internal sealed class GossipAccelerator
{
    private const int Ticks = 50;

    /// <summary>Akka counts the leader's ticks as seconds, and makes a joining member weakly up after seven.</summary>
    private const int TicksPerLeaderActionOfJoin = 10;

    /// <summary>A region warns from its fifth retry on.</summary>
    private static readonly int[] RetryTicks = [4, 10, 24, 40];

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(30);

    private readonly ExtendedActorSystem _system;
    private readonly Action _start;
    private int _tick;
    private volatile bool _isFailover;

    public GossipAccelerator(ExtendedActorSystem system, Jobs jobs) =>
        (_system, _start) = (system, jobs.OnDemand("hasten a failover", TickAsync));

    public void Begin()
    {
        _isFailover = true;
        BeginForJoin();
    }

    public void BeginForJoin()
    {
        Volatile.Write(ref _tick, 0);
        if (EarlyTicks.Use.IsComplete)
            _start();
    }

    private async Task TickAsync(CancellationToken stop)
    {
        var daemon = _system.ActorSelection(Joins.Daemon);
        while (Interlocked.Increment(ref _tick) is var tick and <= Ticks && !Cluster.Get(_system).IsTerminated)
        {
            if (_isFailover || tick % TicksPerLeaderActionOfJoin == 0)
                daemon.Tell(EarlyTicks.LeaderActions!.GetValue(null), ActorRefs.NoSender);
            daemon.Tell(EarlyTicks.Gossip!.GetValue(null), ActorRefs.NoSender);
            foreach (var region in RetryTicks.Contains(tick) ? Regions() : [])
                region.Tell(EarlyTicks.Retry!.GetValue(null), ActorRefs.NoSender);
            await Task.Delay(Interval, stop).ConfigureAwait(false);
        }

        _isFailover = false;
    }

    public IEnumerable<IActorRef> Regions()
    {
        var name = ActorTree.GuardianOfSharding(_system);
        var children = (_system.SystemGuardian.GetChild([name]) as ActorRefWithCell)?.Children ?? [];
        return children.Where(child => ActorTree.TypeOf(child) == typeof(ShardRegion));
    }
}
