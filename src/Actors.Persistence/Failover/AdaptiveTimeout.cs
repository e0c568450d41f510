using Actors.Replication;
using Actors.Timing;

namespace Actors.Persistence.Failover;

/// <summary>The lease and the time-out that suit this member now. Both grow while the machine is busy or the journal is far away.</summary>
/// <param name="calmTimeout">The application's setting.</param>
internal sealed class AdaptiveTimeout(IClock clock, TimeSpan calmTimeout)
{
    public const int MaxStretch = 10;

    /// <summary>The time between two reads of the roster.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public static readonly TimeSpan ShortestLease = 3 * Interval;

    /// <summary>Other versions rely on it, so it must not grow.</summary>
    public static readonly TimeSpan LongestLease = MaxStretch * ShortestLease;

    /// <summary>Each of two clocks may be wrong by 1 %.</summary>
    private const double MaxDrift = 0.021;

    /// <summary>A change of the journal's primary delays so many reads. They are no sign of load.</summary>
    private const int ExcusedDelays = 2;

    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(20);

    private readonly List<(TimeSpan At, TimeSpan Length)> _delays = [];
    private TimeSpan _waryUntil = TimeSpan.MinValue;
    private int _stretch = 1;

    public TimeSpan CalmTimeout => calmTimeout;

    public TimeSpan Lease => _stretch * ShortestLease;

    public TimeSpan Timeout => (AnsweredAt < _waryUntil ? MaxStretch : _stretch) * calmTimeout;

    public TimeSpan AnsweredAt { get; private set; } = clock.Elapsed;

    /// <summary>With the usual backoff, a member would find a new primary seconds after its judges.</summary>
    public ClientSettings Client => new() { MaxRetransmit = () => 0.4 * Lease };

    /// <summary>How long a judge must wait, by its own clock, until a lease is over.</summary>
    public static TimeSpan WaitFor(TimeSpan lease) => Timing.Lease.PromiseFor(lease, MaxDrift);

    /// <summary>Returns the time since the last answer that counts as the silence of others.</summary>
    /// <remarks>A long wait counts only in part, because the others may have waited for the journal too.</remarks>
    public TimeSpan OnAnswer(TimeSpan askedAt, TimeSpan now)
    {
        var gap = now - AnsweredAt;
        AnsweredAt = now;

        // After an outage, the members find the journal again at different times.
        if (gap > calmTimeout || clock is IKnowsLoad { IsStarved: true })
            _waryUntil = now + Memory;
        var delay = new TimeSpan(Math.Max((now - askedAt).Ticks, (gap - Interval).Ticks));
        _delays.RemoveAll(earlier => now - earlier.At > Memory);
        if (delay > Interval)
            _delays.Add((now, delay));
        var usual = _delays.Select(each => each.Length).OrderDescending().ElementAtOrDefault(ExcusedDelays);
        _stretch = (usual / Interval) switch { <= 1 => 1, <= 2 => 2, <= 4 => 4, _ => MaxStretch };
        return gap < calmTimeout / 3 ? gap : calmTimeout / 3;
    }
}
