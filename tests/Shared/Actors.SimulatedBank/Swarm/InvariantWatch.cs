using Actors.Replication;

namespace Actors.SimulatedBank;

/// <summary>Tells the witness of each broken assertion. A node logs one, and continues with its other entities.</summary>
internal sealed class InvariantWatch(Witness witness) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (exception?.GetBaseException() is InvariantViolation violation)
            witness.Require(holds: false, "Assertions Hold", violation.Message);
    }

    public void Dispose()
    {
    }
}
