using System.Runtime.CompilerServices;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>What a query has used up.</summary>
internal enum QueryOverrun
{
    None,
    Time,
    Stack,
}

/// <summary>Ends a query of the application that does not end by itself. .NET cannot stop a thread, so each read asks.</summary>
internal sealed class QueryDeadline(IClock clock)
{
    private TimeSpan _end = TimeSpan.MaxValue;

    /// <summary>Why a read of the last query was refused. Its answer then counts for nothing, even if it has caught that.</summary>
    public QueryOverrun Overrun { get; private set; }

    public void Begin(TimeSpan end)
    {
        _end = end;
        Overrun = QueryOverrun.None;
    }

    /// <exception cref="TimeoutException">The time is over.</exception>
    /// <exception cref="InsufficientExecutionStackException">A recursion would soon end the process.</exception>
    public void Check()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            Overrun = QueryOverrun.Stack;
            throw new InsufficientExecutionStackException("the query has nearly filled the stack");
        }

        if (clock.Elapsed < _end)
            return;
        Overrun = QueryOverrun.Time;
        throw new TimeoutException("the query has passed its deadline");
    }
}
