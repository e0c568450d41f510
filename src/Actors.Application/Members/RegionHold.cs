using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.Persistence.Members;

/// <summary>One region of the <see cref="RegionHolds"/>. Its messages wait in its mailbox.</summary>
internal sealed class RegionHold
{
    private readonly TaskCompletionSource<ClusterShardingSettings?> _settings = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IInternalActorRef? _region;

    /// <summary>Completes when the region is held. Null for a proxy.</summary>
    public Task<ClusterShardingSettings?> Settings => _settings.Task;

    public void Suspend(IActorContext region)
    {
        var self = (IInternalActorRef)region.Self;
        self.Suspend();
        Volatile.Write(ref _region, self);
        var arguments = region.Props.Arguments;
        var hasEntities = arguments.OfType<Func<string, Props>>().Any();
        _settings.SetResult(hasEntities ? arguments.OfType<ClusterShardingSettings>().FirstOrDefault() : null);
    }

    public void Resume()
    {
        _settings.TrySetResult(null);
        Interlocked.Exchange(ref _region, null)?.Resume();
    }

    public void StopIfHeld() => Interlocked.Exchange(ref _region, null)?.Stop();
}
