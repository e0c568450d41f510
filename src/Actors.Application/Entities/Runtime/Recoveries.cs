using System.Diagnostics.CodeAnalysis;
using Actors.Flow;
using Actors.Persistence;
using Actors.Storage;
using Akka.Actor;

namespace Actors.EntityRuntime;

/// <summary>Lets a number of entities recover at a time, and bounds the asks that wait for that.</summary>
/// <param name="isMemoryShort">Each recovery then leaves the <see cref="Passivator"/> time for a step.</param>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no wait handle.")]
internal sealed class Recoveries(int atOnce, IScheduler scheduler, Func<bool> isMemoryShort)
{
    /// <summary>About what a new entity takes.</summary>
    private const int BytesOfEntity = (8 << 10) - Backlog.Overhead;

    private readonly SemaphoreSlim _places = new(atOnce);
    private readonly Backlog _asks = new(MemoryBudget.Available / 8);
    private int _waiting;

    public bool HasBacklog => Volatile.Read(ref _waiting) > 4L * atOnce;

    /// <summary>False when the caller would wait too long, or has gone. Otherwise call <see cref="Leave"/> after the recovery.</summary>
    /// <param name="caller">Null for work that is never refused.</param>
    public async Task<bool> TryEnterAsync(ICaller? caller)
    {
        if (caller is not null && !TryAdd(caller))
            return false;
        Interlocked.Increment(ref _waiting);
        await _places.WaitAsync().ConfigureAwait(false);
        Interlocked.Decrement(ref _waiting);
        if (isMemoryShort())
            await Task.Delay(Passivator.Step).ConfigureAwait(false);
        if (caller is null || TryTake(caller))
            return true;
        Leave();
        return false;
    }

    public void Leave() => _places.Release();

    private bool TryAdd(ICaller caller)
    {
        lock (_asks)
            return _asks.TryAdd(caller, BytesOfEntity, scheduler.MonotonicClock);
    }

    private bool TryTake(ICaller caller)
    {
        lock (_asks)
            return _asks.TryTake(caller, BytesOfEntity, scheduler.MonotonicClock);
    }
}
