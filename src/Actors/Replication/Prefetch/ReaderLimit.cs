using Actors.Storage;

namespace Actors.Replication;

/// <summary>Decides how many prefetches read at once. A cloud's disk has a limit of IOPS, and syncs wait in the same queue.</summary>
/// <remarks>The limit halves when syncs become slower than they are without this queue, and grows by one otherwise.</remarks>
internal sealed class ReaderLimit
{
    /// <summary>One for scans, and one for lookups.</summary>
    public const int Least = 2;

    public const int Most = 16;

    private const double SlowerBy = 1.5;

    private static readonly TimeSpan Noise = TimeSpan.FromMilliseconds(0.5);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    /// <summary>Syncs that stay slow for so long beside the fewest readers have another cause.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private TimeSpan? _stepAt;
    private TimeSpan _usualSync;
    private TimeSpan _leastSince;

    public int Value { get; private set; } = Most / 2;

    /// <summary>Call it whenever a read waits for a reader.</summary>
    public void Adapt(SyncTimes.Reading? syncs, TimeSpan now)
    {
        if (now - _stepAt < Step)
            return;
        var hadPause = _stepAt is null || now - _stepAt > Patience;
        var isStillSlow = Value == Least && now - _leastSince > Patience;
        var sync = syncs?.Median ?? TimeSpan.Zero;
        if (hadPause || isStillSlow || sync < _usualSync)
            _usualSync = sync;
        _stepAt = now;
        if (Value > Least)
            _leastSince = now;
        var delaysWrites = now - syncs?.At < Patience && sync > (SlowerBy * _usualSync) + Noise;
        Value = Math.Clamp(delaysWrites ? Value / 2 : Value + 1, Least, Most);
    }
}
