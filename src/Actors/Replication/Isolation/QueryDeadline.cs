using System.Runtime.CompilerServices;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>Ends a query of the application that runs for too long. .NET cannot stop a thread, so each read of the state asks.</summary>
internal sealed class QueryDeadline(IClock clock)
{
    private TimeSpan _end = TimeSpan.MaxValue;

    /// <summary>True when a read of the last query was refused. Its answer then counts for nothing, even if it caught that.</summary>
    public bool WasMissed { get; private set; }

    public void Begin(TimeSpan end)
    {
        _end = end;
        WasMissed = false;
    }

    /// <exception cref="TimeoutException">The time is over.</exception>
    /// <exception cref="InsufficientExecutionStackException">A recursion would soon end the process.</exception>
    public void Check()
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        if (clock.Elapsed < _end)
            return;
        WasMissed = true;
        throw new TimeoutException("the query has passed its deadline");
    }
}
