using Actors.Persistence;
using Actors.Storage;

namespace Actors.Flow;

/// <summary>Decides whether a call may wait in a queue. One thread uses it at a time.</summary>
/// <remarks>
/// A burst may take the whole timeout of its calls. A queue is overloaded when it has stood for long, and is full or too slow for a new
/// call. It is then kept short, so that the admitted calls are answered in time, and the others hear at once.
/// </remarks>
internal sealed class Backlog(long maxBytes)
{
    /// <summary>What a waiting call takes beside its message: its task, its envelopes and its entries in tables.</summary>
    public const int Overhead = 1_536;

    /// <summary>An overloaded queue admits what it serves in this part of a call's timeout.</summary>
    private const double ShortWait = 0.05;

    /// <summary>Fewer calls cost little, and may only wait for the move of a shard.</summary>
    private const int ManyCalls = 100;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>An overload ends so long after its last refusal, or when the queue has served all its calls.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(2);

    private int _count;
    private long _bytes;
    private TimeSpan _busySince;
    private TimeSpan _periodStart;
    private int _served;
    private double _lastPace = double.PositiveInfinity;
    private double _paceBefore = double.PositiveInfinity;
    private TimeSpan _overloadEnd;

    /// <summary>The longest timeout for which the queue is overloaded. An impatient caller does not shorten it for patient ones.</summary>
    private TimeSpan _hopelessTimeout;

    public static long DefaultMaxBytes { get; } = Math.Clamp(MemoryBudget.Available / 32, 16 << 20, 512 << 20);

    /// <summary>Calls a second. One pause, as in a failover, slows only one period.</summary>
    private double Pace => Math.Max(_served, Math.Max(_lastPace, _paceBefore));

    public bool TryAdd(ICaller call, int bytes, TimeSpan now)
    {
        if (now >= _overloadEnd)
            _hopelessTimeout = TimeSpan.Zero;
        if (_count == 0)
        {
            _busySince = now;
            BeginPeriod(now, keepsPace: now < _overloadEnd);
        }

        // A process that has just started is slow for some seconds.
        var seconds = _count / Pace;
        var hasStood = _count >= ManyCalls && now - _busySince >= call.Timeout / 2;
        var isFull = _bytes + bytes + Overhead > maxBytes;
        var isHopeless = hasStood && (isFull || seconds > call.Timeout.TotalSeconds);
        if (isHopeless && call.Timeout > _hopelessTimeout)
            _hopelessTimeout = call.Timeout;
        if (IsOverloadedFor(call) && seconds > ShortWait * call.Timeout.TotalSeconds)
        {
            _overloadEnd = now + Calm;
            return false;
        }

        if (isFull)
            return false;
        _count++;
        _bytes += bytes + Overhead;
        return true;
    }

    /// <summary>True for a call that has waited too long for an overloaded queue, usually since before the overload was known.</summary>
    public bool IsStale(ICaller call, TimeSpan now) =>
        now < _overloadEnd && IsOverloadedFor(call) && call.Left < (1 - (2 * ShortWait)) * call.Timeout;

    /// <summary>Removes a call whose turn has come. False when it must be refused.</summary>
    public bool TryTake(ICaller call, int bytes, TimeSpan now)
    {
        Remove(bytes);
        if (!call.IsWaiting || IsStale(call, now))
            return false;
        NoteServed(now);
        return true;
    }

    /// <summary>It may also get a call that was never added, and then counts too few until the queue is empty.</summary>
    public void Remove(int bytes)
    {
        _count = Math.Max(0, _count - 1);
        _bytes = _count == 0 ? 0 : Math.Max(0, _bytes - bytes - Overhead);
    }

    public void NoteServed(TimeSpan now)
    {
        if (_count == 0)
            _overloadEnd = now;
        _served++;
        if (now - _periodStart < Period)
            return;
        _paceBefore = _lastPace;
        _lastPace = _served / (now - _periodStart).TotalSeconds;
        BeginPeriod(now, keepsPace: true);
    }

    // A call from another process has only the rest of its timeout, so equal timeouts differ here.
    private bool IsOverloadedFor(ICaller call) => call.Timeout / 3 <= _hopelessTimeout;

    private void BeginPeriod(TimeSpan now, bool keepsPace)
    {
        _periodStart = now;
        _served = 0;
        if (keepsPace)
            return;
        _lastPace = double.PositiveInfinity;
        _paceBefore = double.PositiveInfinity;
    }
}
