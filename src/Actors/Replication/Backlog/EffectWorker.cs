using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Timing;

namespace Actors.Replication.Backlog;

/// <summary>What the calls of one handler need from their node.</summary>
/// <param name="Name">The group or keyspace.</param>
/// <param name="Handle">
/// Calls the application. It returns the encoded result, which is empty for none, or throws an <see cref="UnusableResultException"/>.
/// </param>
internal sealed record EffectParts(string Name, EffectSettings Settings, Func<EffectOffer, CancellationToken, Task<byte[]>> Handle)
{
    public required NodeId Node { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Finds the group that has a row now, from the group that had it. Null when the group or keyspace is gone.</summary>
    public required Func<GroupId, byte[], GroupOperations?> OwnerOf { get; init; }

    public required Action<EffectOffer, Exception> LogFailure { get; init; }
}

/// <summary>Runs the calls of one handler on a node. It outlives the replicas, so a call continues after a failover or a move.</summary>
/// <param name="jobs">They stop with this worker.</param>
internal sealed class EffectWorker(EffectParts parts, Jobs jobs, Random random)
{
    private static readonly TimeSpan DrainPause = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly HashSet<long> _running = [];
    private readonly OrderedDictionary<GroupId, Action> _waiting = [];      // the shards take turns
    private bool _isDraining;

    /// <summary>The name under which an application adds the handler for the effects of a group.</summary>
    public static string NameFor(GroupSettings group) =>
        group.Placing is Placing.Shard ? ShardNames.OwnerOf(group.Id).Keyspace : group.Id.Name.Value;

    /// <summary>Claims the effect and calls the handler. Without room, it returns false, and wakes the group later.</summary>
    public bool TryStart(GroupId group, byte[] row, EffectOffer offer, Action wake)
    {
        long claim;
        lock (_lock)
        {
            if (_running.Contains(offer.Version))
                return true;
            if (_isDraining || _running.Count >= parts.Settings.MaxConcurrency)
            {
                _waiting[group] = wake;
                return false;
            }

            _running.Add(offer.Version);
            claim = random.NextInt64() | 1;
        }

        if (offer.IsLegacy)
            offer = offer with { Id = offer.Id ^ XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(parts.Name)) };
        jobs.Start("call the handler of an effect", stop => RunAsync(new EffectCall(parts, group, row, offer, claim), offer.Version, stop));
        return true;
    }

    /// <summary>Begins no more calls, and waits for those that run. After the limit, it cancels them and gives their claims up.</summary>
    public async Task StopAsync(TimeSpan limit)
    {
        for (var start = parts.Time.GetTimestamp(); !TryDrain() && parts.Time.GetElapsedTime(start) < limit;)
            await parts.Time.PauseAsync(DrainPause, CancellationToken.None).ConfigureAwait(false);
        jobs.Stop();
    }

    private bool TryDrain()
    {
        lock (_lock)
        {
            _isDraining = true;
            return _running.Count == 0;
        }
    }

    private async Task RunAsync(EffectCall call, long version, CancellationToken stop)
    {
        try
        {
            await call.RunAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            End(version)?.Invoke();
        }
    }

    private Action? End(long version)
    {
        lock (_lock)
        {
            _running.Remove(version);
            if (_waiting.Count == 0)
                return null;
            var wake = _waiting.GetAt(0).Value;
            _waiting.RemoveAt(0);
            return wake;
        }
    }
}
