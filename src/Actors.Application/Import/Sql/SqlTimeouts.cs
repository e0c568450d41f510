namespace Actors.Persistence.Import;

/// <summary>Knows how long the database of an import may be silent. A scan of years of events takes minutes, so it is measured.</summary>
internal sealed class SqlTimeouts(TimeProvider time)
{
    /// <summary>For a connection string that turns the limit off. The drivers have the same default.</summary>
    private const int DefaultSeconds = 30;

    private const int LongestSeconds = 3_600;
    private const int StuckSeconds = 60;
    private const int ScanFactor = 10;

    private volatile int _scanSeconds;      // 0 until a scan has ended
    private long _heardAt = time.GetTimestamp();

    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _heardAt));

    public bool IsStuck => Silence.TotalSeconds > StuckSeconds + (2 * _scanSeconds);

    public void EndSilence() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    /// <param name="ofDriver">The command timeout of the connection string.</param>
    public int SecondsFor(bool isScan, int ofDriver)
    {
        var ofShortQuery = ofDriver > 0 ? ofDriver : DefaultSeconds;
        var ofScan = _scanSeconds == 0 ? LongestSeconds : Math.Min(LongestSeconds, ScanFactor * _scanSeconds);
        return isScan ? Math.Max(ofShortQuery, ofScan) : ofShortQuery;
    }

    /// <summary>A scan that has run out of time gives the next one more.</summary>
    public async Task<T> MeasureScanAsync<T>(Func<Task<T>> scan)
    {
        var start = time.GetTimestamp();
        try
        {
            var result = await scan().ConfigureAwait(false);
            _scanSeconds = Seconds();
            return result;
        }
        catch when (_scanSeconds > 0)
        {
            _scanSeconds = Math.Max(_scanSeconds, Seconds());
            throw;
        }

        int Seconds() => 1 + (int)time.GetElapsedTime(start).TotalSeconds;
    }
}
