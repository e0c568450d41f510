namespace Actors.Storage;

/// <summary>Decides when a store has been quiet for long enough to give back the files of its log.</summary>
/// <remarks>New files make writes slower. So after a load has returned soon, the store waits twice as long as that pause.</remarks>
internal sealed class QuietRule
{
    /// <summary>The time between two calls of <see cref="IsDue"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>An interval with fewer bytes is quiet. Leases and the cluster's own groups write all the time.</summary>
    private const long BusyBytes = 1 << 20;

    /// <summary>The present segment, and the file for the next one.</summary>
    private const long KeptLogBytes = 2 * WriteAheadLog.SegmentBytes;

    /// <summary>Fewer bytes are not worth a flush and a compaction.</summary>
    private const long LeastGain = 8 << 20;

    /// <summary>By then the groups have trimmed their logs, so few entries must move to the tables.</summary>
    private static readonly TimeSpan ShortestWait = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LongestPauseOfLoad = TimeSpan.FromMinutes(10);

    private TimeSpan _wait = ShortestWait;
    private TimeSpan _pause;
    private bool _wasDueInPause;
    private long _written;
    private long _writtenWhenDue = -LeastGain;      // the files of an earlier run count too
    private long _cutWhenDue;

    /// <param name="written">The bytes that this run has written.</param>
    /// <param name="cut">The bytes of log entries that this run has deleted from the tables.</param>
    /// <param name="logBytes">The present size of the log's files.</param>
    public bool IsDue(long written, long cut, long logBytes)
    {
        if (written - _written < BusyBytes)
            _pause += Interval;
        else
            EndPause();
        _written = written;

        var hasSpareFiles = logBytes > KeptLogBytes && written - _writtenWhenDue >= LeastGain;
        var hasCutEntries = cut - _cutWhenDue >= LeastGain;
        if (_pause < _wait || !(hasSpareFiles || hasCutEntries))
            return false;
        _writtenWhenDue = written;
        _cutWhenDue = cut;
        _wasDueInPause = true;
        return true;
    }

    private void EndPause()
    {
        if (_wasDueInPause)
            _wait = _pause <= LongestPauseOfLoad ? 2 * _pause : ShortestWait;
        _wasDueInPause = false;
        _pause = TimeSpan.Zero;
    }
}
