using Actors.Hosting;
using Actors.Replication.Operations;
using Actors.Timing;
using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Hosting.Coordination;

namespace Actors.Persistence;

/// <summary>A lease of Akka.Coordination that a replicated group keeps. Singletons, sharding and the split brain resolver use it by <see cref="ReplicatedLeaseOption"/>.</summary>
/// <remarks>
/// <see cref="CheckLease"/> is true on at most one node at a time. It uses only monotonic clocks. The lease of a dead owner is free after <c>heartbeat-timeout</c>, and <see cref="Acquire()"/> waits
/// for it. It returns false as soon as the owner renews the lease. An owner that cannot renew learns of the loss half a
/// <c>heartbeat-interval</c> before the lease ends, and has that time to stop.
/// </remarks>
public sealed class ReplicatedLease : Akka.Coordination.Lease
{
    /// <summary>The path of its settings.</summary>
    public const string ConfigPath = "akka.coordination.lease.replicated";

    private readonly Lazy<LeaseHolder> _holder;

    /// <summary>Akka.Coordination creates it, perhaps before the actor system has joined its cluster.</summary>
    public ReplicatedLease(LeaseSettings settings, ExtendedActorSystem system) : base(settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(system);
        var times = settings.TimeoutSettings;
        var parts = HostParts.Of(system);
        _holder = new Lazy<LeaseHolder>(() => new LeaseHolder(
            parts.Journals.Leases,
            settings.LeaseName,
            settings.OwnerName,
            new UInt128((ulong)Random.Shared.NextInt64(), (ulong)Random.Shared.NextInt64()),
            new LeaseTimes(times.HeartbeatTimeout, times.HeartbeatInterval, times.OperationTimeout, settings.LeaseConfig.GetDouble("max-clock-drift")),
            new BootTime(parts.Clock),
            parts.Journals.Jobs));
    }

    /// <summary>Grows each time that the lease is taken, so that a store can refuse requests of an earlier owner. 0 while this node does not hold the lease.</summary>
    public long FencingToken => _holder.Value.Token;

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Acquire(_ => { });

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception> leaseLostCallback) => Answered(() => _holder.Value.AcquireAsync(cause => leaseLostCallback?.Invoke(cause!)));

    /// <inheritdoc/>
    public override Task<bool> Release() => Answered(_holder.Value.ReleaseAsync);

    /// <inheritdoc/>
    public override bool CheckLease() => _holder.IsValueCreated && _holder.Value.Token > 0;

    private async Task<bool> Answered(Func<Task<bool>> request)
    {
        try
        {
            return await request().ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            throw new LeaseTimeoutException($"lease '{Settings.LeaseName}': {e.Message}", e);
        }
    }

    /// <summary>A clock that runs while the machine is suspended.</summary>
    private sealed class BootTime(IClock clock) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => clock.Elapsed.Ticks;
    }
}

/// <summary>Makes a singleton, a shard region or the split brain resolver use the <see cref="ReplicatedLease"/>, as its <c>LeaseImplementation</c>.</summary>
public sealed class ReplicatedLeaseOption : LeaseOptionBase
{
    /// <inheritdoc/>
    public override string ConfigPath => ReplicatedLease.ConfigPath;

    /// <inheritdoc/>
    public override Type Class => typeof(ReplicatedLease);

    /// <summary>Does nothing: <see cref="PersistenceHosting.WithReplicatedLease"/> adds the settings.</summary>
    public override void Apply(AkkaConfigurationBuilder builder, Akka.Actor.Setup.Setup? setup = null)
    {
    }
}
