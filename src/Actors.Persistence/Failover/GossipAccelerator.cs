using Actors.Replication;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Actors.Persistence.Failover;

/// <summary>Lets Akka's timers for gossip, removals and sharding's retries tick quickly, for a moment after a verdict or a join.</summary>
/// <remarks>
/// Short intervals in the settings would cost processor time at rest, congest a busy cluster, and hurry the orderly hand-overs too.
/// Akka's ticks are not public. If a later Akka lacks one, a failover takes some seconds longer, and is as safe.
/// </remarks>
internal sealed class GossipAccelerator
{
    private const int Ticks = 50;

    /// <summary>Akka counts the leader's ticks as seconds, and makes a joining member weakly up after seven.</summary>
    private const int TicksPerLeaderActionOfJoin = 10;

    /// <summary>A region warns from its fifth retry on.</summary>
    private static readonly int[] RetryTicks = [4, 10, 24, 40];

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(30);
    private static readonly object? Gossip = InstanceOf(typeof(Cluster), "InternalClusterAction+GossipTick");
    private static readonly object? LeaderActions = InstanceOf(typeof(Cluster), "InternalClusterAction+LeaderActionsTick");
    private static readonly object? Retry = InstanceOf(typeof(ShardRegion), "ShardRegion+Retry");

    private readonly ExtendedActorSystem _system;
    private readonly Action _start;
    private int _tick;
    private volatile bool _isFailover;

    public GossipAccelerator(ExtendedActorSystem system, Jobs jobs) =>
        (_system, _start) = (system, jobs.OnDemand("hasten a failover", TickAsync));

    public static bool IsPossible => Gossip is not null && LeaderActions is not null && Retry is not null;

    public void Begin()
    {
        _isFailover = true;
        BeginForJoin();
    }

    public void BeginForJoin()
    {
        Volatile.Write(ref _tick, 0);
        if (IsPossible)
            _start();
    }

    private static object? InstanceOf(Type neighbour, string name)
    {
        var type = neighbour.Assembly.GetType($"{neighbour.Namespace}.{name}");
        return type?.GetProperty("Instance")?.GetValue(null) ?? type?.GetField("Instance")?.GetValue(null);
    }

    private async Task TickAsync(CancellationToken stop)
    {
        var daemon = _system.ActorSelection("/system/cluster/core/daemon");
        while (Interlocked.Increment(ref _tick) is var tick and <= Ticks && !Cluster.Get(_system).IsTerminated)
        {
            if (_isFailover || tick % TicksPerLeaderActionOfJoin == 0)
                daemon.Tell(LeaderActions, ActorRefs.NoSender);
            daemon.Tell(Gossip, ActorRefs.NoSender);
            foreach (var region in RetryTicks.Contains(tick) ? Regions() : [])
                region.Tell(Retry, ActorRefs.NoSender);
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
