namespace Actors.TestKit;

/// <summary>Limits the real time of one run. Virtual time cannot do that, because single steps may be slow or never return.</summary>
internal sealed class RunLimit(TimeSpan limit)
{
    public const string RunEnds = "The Run Ends In Time";

    /// <summary>How long a run that is over its limit may take to finish its present step.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private volatile Violation? _violation;

    /// <summary>Null until the time is over. The simulation checks it after each step.</summary>
    public Violation? Violation => _violation;

    /// <summary>
    /// Runs on a new thread. Null when the run is stuck in a step. Its thread cannot be stopped, but does not keep the process alive.
    /// </summary>
    public T? Run<T>(Func<T> run) where T : class
    {
        var work = Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (Task.WaitAny([work], limit) < 0)
        {
            _violation = new Violation(RunEnds, $"the run has not ended after {limit.TotalSeconds} s of real time");
            if (Task.WaitAny([work], Grace) < 0)
                return null;
        }

        return work.GetAwaiter().GetResult();
    }
}
