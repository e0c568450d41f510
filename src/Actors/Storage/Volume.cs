namespace Actors.Storage;

/// <summary>How much a volume lacks space. Each level includes the ones before it.</summary>
internal enum SpaceLevel
{
    Ample,

    /// <summary>Less than twice the reserve is free. The node keeps its logs short.</summary>
    Scarce,

    /// <summary>Less than the reserve is free. A group that needs this node refuses writes that add data.</summary>
    Full,

    /// <summary>Less than half of the reserve is free. A group that still adds data continues without this node.</summary>
    Exhausted,
}

/// <summary>Watches the free space of the volume that holds a data folder. Any thread may use it.</summary>
internal sealed class Volume
{
    /// <summary>Two segments of the write-ahead log.</summary>
    public const long LeastReserve = 32 << 20;

    /// <summary>The free part of the reserve at which <see cref="SpaceLevel.Exhausted"/> ends.</summary>
    public const double ExhaustedUntil = 0.75;

    private readonly Func<(long Free, long Total)?> _measure;
    private readonly long _reserve;
    private readonly Lock _measuring = new();
    private volatile Reading _last = new(null, SpaceLevel.Ample);

    /// <param name="measure">Returns null when the operating system does not tell.</param>
    /// <param name="reserve">The setting <c>actors.disk-reserve</c>; 0 for <see cref="DefaultReserve"/>.</param>
    public Volume(Func<(long Free, long Total)?> measure, long reserve = 0)
    {
        _measure = measure;
        _reserve = reserve;
        Measure();
    }

    /// <summary>The free space that the next compaction needs. Under heavy writes, that can be more than the reserve.</summary>
    public Func<long> CompactionBytes { get; set; } = () => 0;

    /// <summary>Null until a measurement succeeds.</summary>
    public VolumeSpace? Space => _last.Space;

    public SpaceLevel Level => _last.Level;

    /// <summary>The limit for each of these: the write-ahead log, the logs of all groups, and their histories for watches.</summary>
    public long LogBytes => _last switch
    {
        { Space: { } space, Level: SpaceLevel.Ample } => space.Total / 16,
        { Space: { } space } => Math.Min(space.Reserve, space.Total) / 16,
        _ => long.MaxValue,
    };

    /// <summary>A compaction needs no more on a large volume, and most of a developer's disk may be in use.</summary>
    public static long DefaultReserve(long total) => Math.Min(Math.Clamp(total / 10, 256 << 20, 1 << 30), total / 5 * 2);

    public void Measure()
    {
        using var measuring = _measuring.EnterScope();
        if (_measure() is not (var free, > 0 and var total))
            return;
        var space = new VolumeSpace(free, total, _reserve > 0 ? _reserve : DefaultReserve(total));
        var level = LevelAt((double)free / space.Reserve);
        if (level < SpaceLevel.Full && free - CompactionBytes() < space.Reserve / 2)
            level = SpaceLevel.Full;
        _last = new Reading(space, level);
    }

    // A level ends later than it begins, because the files grow and shrink all the time.
    private SpaceLevel LevelAt(double freeReserves) => (freeReserves, Level) switch
    {
        ( < 0.5, _) or ( < ExhaustedUntil, SpaceLevel.Exhausted) => SpaceLevel.Exhausted,
        ( < 1, _) or ( < 1.125, >= SpaceLevel.Full) => SpaceLevel.Full,
        ( < 2, _) or ( < 3, >= SpaceLevel.Scarce) => SpaceLevel.Scarce,
        _ => SpaceLevel.Ample,
    };

    private sealed record Reading(VolumeSpace? Space, SpaceLevel Level);
}
