using Actors.Replication;
using Actors.Timing;

namespace Actors.Persistence.Failover;

/// <summary>The lease and the timeout that suit this member now. They follow its pauses, its load and its reads.</summary>
/// <param name="calmTimeout">The application's setting.</param>
internal sealed class AdaptiveTimeout(IClock clock, TimeSpan calmTimeout)
{
    public const int MaxStretch = 10;

    /// <summary>The time between two reads of the roster.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public static readonly TimeSpan ShortestLease = 3 * Interval;

    /// <summary>Other versions rely on it, so it must not grow.</summary>
    public static readonly TimeSpan LongestLease = MaxStretch * ShortestLease;

    public static readonly TimeSpan DebuggerTimeout = TimeSpan.FromHours(1);

    /// <summary>Each of two clocks may be wrong by 1 %.</summary>
    private const double MaxDrift = 0.021;

    /// <summary>A change of the journal's primary delays so many reads. They are no sign of load.</summary>
    private const int ExcusedDelays = 2;

    private const int TimeoutPerPause = 2;
    private const int TimeoutPerDelay = 5;

    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan FullStarvation = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LongestTick = 2 * Interval;

    private readonly List<(TimeSpan At, TimeSpan Length)> _delays = [], _pauses = [];
    private TimeSpan _tickedAt = clock.Elapsed;
    private double _starvation;     // grows to 1 while the process lacks processor time, and shrinks to 0 afterwards
    private TimeSpan _usualDelay;

    public TimeSpan CalmTimeout { get; } = calmTimeout;

    /// <summary>A thread pool that takes no work for so long counts as blocked.</summary>
    public TimeSpan BlockedAfter => 2 * CalmTimeout / 3;

    public TimeSpan Lease { get; private set; } = ShortestLease;

    public TimeSpan Timeout { get; private set; } = calmTimeout;

    /// <summary>For a wait that counts only the time in which this process runs. Its past pauses do not lengthen it.</summary>
    public TimeSpan RunningTimeout { get; private set; } = calmTimeout;

    public TimeSpan AnsweredAt { get; private set; } = clock.Elapsed;

    /// <summary>The further time for members that have not read since the last answer. It follows the wait for that answer.</summary>
    /// <remarks>After an outage, the members find the journal again at different times. TCP's backoff grows with the outage.</remarks>
    public TimeSpan Grace { get; private set; }

    /// <summary>With the usual backoff, a member would find a new primary seconds after the others.</summary>
    public ClientSettings Client => new() { MaxRetransmit = () => 0.4 * Lease };

    /// <summary>How long another member must wait, by its own clock, until a lease is over.</summary>
    public static TimeSpan WaitFor(TimeSpan lease) => Timing.Lease.PromiseFor(lease, MaxDrift);

    /// <summary>Notes that the process runs. Returns the time since the last call, without a pause of the process.</summary>
    public TimeSpan OnTick(bool hasDebugger)
    {
        var now = clock.Elapsed;
        var gap = now - _tickedAt;
        _tickedAt = now;
        Remember(_pauses, now, gap, above: LongestTick);
        _starvation = Math.Clamp(_starvation + (clock is IKnowsLoad { IsStarved: true } ? gap / FullStarvation : -gap / Memory), 0, 1);

        // A starved process may pause for long without a warning. With the square, the start of a neighbour has almost no effect.
        var forLoad = CalmTimeout * (1 + ((MaxStretch - 1) * _starvation * _starvation));
        var forPauses = TimeoutPerPause * Longest(_pauses, skip: 0);
        var wanted = Clamp(new[] { forLoad, forPauses, TimeoutPerDelay * _usualDelay }.Max(), CalmTimeout, MaxStretch * CalmTimeout);

        // Each change costs an entry in the log, so the timeout moves in steps.
        Timeout = hasDebugger ? DebuggerTimeout : CalmTimeout * Math.Round(3 * wanted / CalmTimeout) / 3;
        RunningTimeout = hasDebugger ? DebuggerTimeout : Clamp(TimeoutPerDelay * _usualDelay, forLoad, MaxStretch * CalmTimeout);
        return Clamp(gap, TimeSpan.Zero, LongestTick);
    }

    /// <summary>Returns the time since the last answer that counts as the silence of others.</summary>
    /// <remarks>A long wait counts only in part, because the others may have waited for the journal too.</remarks>
    public TimeSpan OnAnswer(TimeSpan askedAt, TimeSpan now)
    {
        var gap = now - AnsweredAt;
        AnsweredAt = now;
        Grace = Clamp((2 * gap) - CalmTimeout, TimeSpan.Zero, (MaxStretch - 1) * CalmTimeout);
        Remember(_delays, now, new TimeSpan(Math.Max((now - askedAt).Ticks, (gap - Interval).Ticks)), above: Interval);
        _usualDelay = Longest(_delays, skip: ExcusedDelays);
        Lease = Math.Clamp(Math.Ceiling(_usualDelay / Interval), 1, MaxStretch) * ShortestLease;
        return Clamp(gap, TimeSpan.Zero, CalmTimeout / 3);
    }

    private static void Remember(List<(TimeSpan At, TimeSpan Length)> seen, TimeSpan now, TimeSpan length, TimeSpan above)
    {
        seen.RemoveAll(earlier => now - earlier.At > Memory);
        if (length > above)
            seen.Add((now, length));
    }

    private static TimeSpan Longest(List<(TimeSpan At, TimeSpan Length)> seen, int skip) =>
        seen.Select(each => each.Length).OrderDescending().ElementAtOrDefault(skip);

    private static TimeSpan Clamp(TimeSpan time, TimeSpan min, TimeSpan max) => new(Math.Clamp(time.Ticks, min.Ticks, max.Ticks));
}
