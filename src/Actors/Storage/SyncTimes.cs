using Actors.Timing;

namespace Actors.Storage;

/// <summary>Measures the syncs of a node's disk, and finds that it is far slower than it was. One thread adds, and all may read.</summary>
internal sealed class SyncTimes
{
    /// <summary>Time-outs follow the longest of so many syncs.</summary>
    public const int Latest = 4;

    private const int Window = 7;
    private const int FarSlower = 5;

    /// <summary>A save may wait for the sync before its own. The other two are the margin.</summary>
    private const int SyncsInTimeout = 4;

    /// <summary>A large write takes long on a good disk too, so this speed is excused.</summary>
    private const double BytesPerSecond = 50e6;

    public static readonly TimeSpan LongestTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan QuickBelow = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan NeverSlow = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(3);
    private static readonly Backoff Probations = new(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(80));
    private static readonly TimeSpan RelapseWithin = TimeSpan.FromMinutes(10);

    private readonly long[] _latest = new long[Latest];
    private readonly long[] _window = new long[Window];
    private readonly Lock _lock = new();
    private long _count;
    private TimeSpan _best = TimeSpan.MaxValue;
    private TimeSpan? _differsSince;        // since then, the syncs contradict the verdict
    private TimeSpan? _recoveredAt;
    private TimeSpan _probation;
    private Reading? _before;
    private Reading? _after;
    private TimeSpan _endedAt;              // a simulated sync ends in the future of other actors

    /// <summary>For the thread that adds.</summary>
    public bool IsSlow { get; private set; }

    /// <summary>A time-out for something that waits for a disk.</summary>
    public static TimeSpan Stretch(TimeSpan timeout, TimeSpan sync) => Max(timeout, Min(SyncsInTimeout * sync, LongestTimeout));

    /// <summary>The shortest sync that is far slower than <paramref name="sync"/>.</summary>
    public static TimeSpan SlowBeside(TimeSpan sync) => Max(NeverSlow, FarSlower * sync);

    /// <summary>Null before the first sync.</summary>
    public Reading? At(TimeSpan now)
    {
        lock (_lock)
            return now < _endedAt ? _before : _after;
    }

    /// <param name="isStarved">True when the process lacks processor time, so that the disk may not be the cause.</param>
    public void Add(TimeSpan took, long bytes, TimeSpan now, bool isStarved = false)
    {
        if (now - took - _endedAt > Memory)
            Array.Clear(_latest);
        _latest[_count % Latest] = took.Ticks;
        _window[_count++ % Window] = Max(took / 100, took - TimeSpan.FromSeconds(bytes / BytesPerSecond)).Ticks;
        var median = Median();
        if (_count >= Window)
            Judge(median, now, isStarved);
        var reading = new Reading(median, new DiskReport(new TimeSpan(_latest.Max()), IsSlow))
        {
            At = now,
            SyncsSlowly = _window.Min() >= QuickBelow.Ticks,
        };
        lock (_lock)
            (_before, _after, _endedAt) = (_after, reading, now);
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private TimeSpan Median()
    {
        Span<long> sorted = stackalloc long[(int)Math.Min(_count, Window)];
        _window.AsSpan(0, sorted.Length).CopyTo(sorted);
        sorted.Sort();
        return new TimeSpan(sorted[sorted.Length / 2]);
    }

    private void Judge(TimeSpan median, TimeSpan now, bool isStarved)
    {
        _best = Min(_best, median);
        var seemsSlow = median >= SlowBeside(_best) && (IsSlow || !isStarved);
        _differsSince = seemsSlow == IsSlow ? null : _differsSince ?? now;
        if (_differsSince is not { } since || now - since < (IsSlow ? _probation : SlowAfter))
            return;
        (IsSlow, _differsSince) = (seemsSlow, null);
        if (IsSlow)
            _probation = now - _recoveredAt < RelapseWithin ? Probations.Next(_probation) : Probations.First;
        else
            _recoveredAt = now;
    }

    /// <param name="Median">Of the last syncs, without the time for their bytes.</param>
    internal readonly record struct Reading(TimeSpan Median, DiskReport Report)
    {
        /// <summary>When the last sync ended.</summary>
        public TimeSpan At { get; init; }

        /// <summary>True when a wait for one more sync costs more than a message does, as on a cloud's disk.</summary>
        /// <remarks>The shortest of the last syncs decides, because load lengthens the others on a quick disk too.</remarks>
        public bool SyncsSlowly { get; init; }
    }
}
