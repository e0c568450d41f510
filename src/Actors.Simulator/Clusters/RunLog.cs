using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Actors.Simulator;

/// <summary>The faults of a run and the logs of all its nodes, in one order.</summary>
internal sealed class RunLog
{
    private const int MostLines = 100_000;

    private readonly ConcurrentQueue<string> _lines = [];
    private readonly DateTime _start = DateTime.UtcNow;

    public IEnumerable<string> Lines => _lines;

    public TimeSpan Elapsed => DateTime.UtcNow - _start;

    public string Write(string source, string text)
    {
        var line = string.Create(CultureInfo.InvariantCulture, $"{Elapsed.TotalSeconds,9:F3} {source,-5} {text}");
        _lines.Enqueue(line);
        if (_lines.Count > MostLines)
            _lines.TryDequeue(out _);
        return line;
    }

    public ILoggerProvider ProviderFor(WorkOwner process) => new Logger(this, process);

    private sealed class Logger(RunLog log, WorkOwner process) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => !process.IsDead;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? cause, Func<TState, Exception?, string> format)
        {
            var detail = level >= LogLevel.Error ? cause?.ToString() : cause?.Message;
            if (IsEnabled(level))
                log.Write(process.Name, $"{level}: {format(state, cause)} {detail}".ReplaceLineEndings(" "));
        }

        public void Dispose()
        {
        }
    }
}
