using Actors.HttpCache.Platform;
using Microsoft.Extensions.Logging;

namespace Actors.HttpCache.Telemetry;

/// <summary>Appends lines to a file on its own thread. Lines that the file does not take in time are dropped and counted.</summary>
/// <remarks>The file is opened for each batch, so it can be renamed, emptied or deleted without a signal.</remarks>
internal sealed class LogFile : IDisposable
{
    private const int BufferBytes = 2 << 20;
    private const int BatchBytes = 256 << 10;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly string _path;
    private readonly ILogger _log;
    private readonly Thread _writer;
    private readonly object _gate = new();
    private readonly WarningLimit _warnings = new(TimeSpan.FromMinutes(1), TimeProvider.System);
    private byte[] _waiting = new byte[BufferBytes];
    private FileStream? _file;
    private int _length;
    private long _dropped;
    private bool _isClosed;

    public LogFile(string path, ILogger log)
    {
        (_path, _log, _writer) = (path, log, new Thread(Run) { IsBackground = true, Name = "Access log" });
        _writer.Start();
    }

    public long Dropped => Volatile.Read(ref _dropped);

    public void Add(ReadOnlySpan<byte> line)
    {
        lock (_gate)
        {
            if (!line.TryCopyTo(_waiting.AsSpan(_length)))
            {
                Interlocked.Increment(ref _dropped);
                return;
            }

            if (_length < BatchBytes && _length + line.Length >= BatchBytes)
                Monitor.Pulse(_gate);
            _length += line.Length;
        }
    }

    /// <summary>Writes the last lines, unless the file hangs.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            Monitor.Pulse(_gate);
        }

        _writer.Join(TimeSpan.FromSeconds(5));
    }

    private void Run()
    {
        var batch = new byte[BufferBytes];
        for (var isLast = false; !isLast;)
        {
            int length;
            lock (_gate)
            {
                if (_length < BatchBytes && !_isClosed)
                    Monitor.Wait(_gate, Interval);
                (batch, _waiting, length, _length, isLast) = (_waiting, batch, _length, 0, _isClosed);
            }

            if (length > BufferBytes - AccessLine.MaxLength)
                Warn("the file is too slow");
            if (length > 0)
                Write(batch.AsSpan(0, length));
        }

        Close();
    }

    private void Write(ReadOnlySpan<byte> lines)
    {
        try
        {
            Append(_file ??= AppendedFile.Open(_path), lines);
            if (_file.CanSeek)
                Close();        // a pipe stays open, or its reader would end
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            Close();
            Interlocked.Add(ref _dropped, lines.Count((byte)'\n'));
            Warn(e.Message);
        }
    }

    private static void Append(FileStream file, ReadOnlySpan<byte> lines)
    {
        var end = file.CanSeek ? file.Seek(0, SeekOrigin.End) : 0;
        try
        {
            file.Write(lines);
        }
        catch (IOException) when (file.CanSeek && file.Length > end)
        {
            file.SetLength(end);        // half a line would spoil the next one
            throw;
        }
    }

    private void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    private void Warn(string reason)
    {
        if (_warnings.TryTake())
            _log.LogWarning("The access log {Path} has dropped {Count} lines since the start: {Reason}", _path, Dropped, reason);
    }
}
