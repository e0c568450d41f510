using Actors.Replication;

namespace Actors.Storage;

/// <summary>Reads a store slowly, so that damage is found while other nodes still have the data.</summary>
internal sealed class Scrubber : IDisposable
{
    private const int StepBytes = 1 << 20;

    /// <summary>Each row counts as so many further bytes, which bounds the processor time for small rows.</summary>
    private const int RowBytes = 256;

    private static readonly TimeSpan AfterStart = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BetweenSteps = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BetweenPasses = TimeSpan.FromDays(1);

    private readonly IStore _tables;
    private readonly LoggedStore? _log;
    private readonly DamageRecord _damage;
    private readonly Lock _gate = new();
    private readonly Timer _timer;
    private IEnumerator<int>? _pass;
    private bool _wasUnreadable;        // in the last pass; storage on a network may fail for a moment
    private bool _isDisposed;

    /// <param name="tables">The table files.</param>
    /// <param name="log">Null in a folder without a log beside RocksDB.</param>
    /// <param name="damage">Gets what is found.</param>
    public Scrubber(IStore tables, LoggedStore? log, DamageRecord damage)
    {
        _tables = tables;
        _log = log;
        _damage = damage;
        _timer = new Timer(_ => OnTimer(), null, AfterStart, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Reads the next part. False at the end of a pass.</summary>
    public bool Step()
    {
        using var gate = _gate.EnterScope();
        if (_damage.Reason is not null)
            return false;
        _pass ??= Enum.GetValues<Table>().SelectMany(ReadTable).Concat(_log?.ReadRecords() ?? []).GetEnumerator();
        var continues = Advance(_pass);
        if (!continues)
            _pass = null;
        return continues;
    }

    /// <summary>Waits for the present step.</summary>
    public void Dispose()
    {
        using var gate = _gate.EnterScope();
        _isDisposed = true;
        _timer.Dispose();
        _pass?.Dispose();
    }

    // RocksDB passes on only the operating system's text for EIO, which a bad sector causes.
    private static bool IsUnreadable(Exception e) => e.Message.Contains("Input/output error", StringComparison.Ordinal);

    private void OnTimer()
    {
        using var gate = _gate.EnterScope();
        if (_isDisposed)
            return;
        var continues = Step();
        var nextPass = _wasUnreadable ? AfterStart : BetweenPasses;
        _timer.Change(continues ? BetweenSteps : nextPass, Timeout.InfiniteTimeSpan);
    }

    private bool Advance(IEnumerator<int> pass)
    {
        try
        {
            for (long bytes = 0; bytes < StepBytes; bytes += pass.Current + RowBytes)
            {
                if (pass.MoveNext())
                    continue;
                _wasUnreadable = false;
                return false;
            }

            return true;
        }
        catch (Exception e) when (e is StoreFailedException or IOException or OutOfMemoryException)
        {
            // A lack of memory or of file handles only ends this pass.
            if (e is StoreFailedException { IsDamage: true } || (_wasUnreadable && IsUnreadable(e)))
                _damage.Add(e.Message);
            _wasUnreadable = IsUnreadable(e);
            return false;
        }
    }

    private IEnumerable<int> ReadTable(Table table)
    {
        for (byte[]? from = []; from is not null;)
        {
            (var bytes, from) = ReadPage(table, from);
            yield return bytes;
        }
    }

    // A snapshot does not fill the cache. Each page has its own, so that no deleted file is kept during a pause.
    private (int Bytes, byte[]? Next) ReadPage(Table table, byte[] from)
    {
        using var snapshot = _tables.Snapshot();
        var bytes = 0;
        foreach (var (key, value) in snapshot.Scan(table, from, null))
        {
            bytes += key.Length + value.Length + RowBytes;
            if (bytes >= StepBytes)
                return (bytes, [.. key, 0]);
        }

        return (bytes, null);
    }
}
