using System.Diagnostics.CodeAnalysis;
using Actors.Replication.Operations;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Runs the work of a node that uses tasks. It reports each failure, and waits for all jobs at the stop.</summary>
/// <param name="time">Measures the pauses.</param>
/// <param name="report">Gets the name of a job and its failure. The flag is true when a group was only away or too fast.</param>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The source has no timer.")]
internal sealed class Jobs(TimeProvider time, Action<string, Exception, bool> report)
{
    public static readonly TimeSpan StopLimit = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stop = new();
    private List<Task> _running = [];

    public Jobs(TimeProvider time, ILoggingAdapter log) : this(time, (name, failure, isPassing) => Log(log, name, failure, isPassing))
    {
    }

    /// <summary>True when each round begins in the synchronization context that has started the job.</summary>
    public bool KeepsContext { get; init; }

    public CancellationToken Stopping => _stop.Token;

    /// <summary>Jobs that stop with these, and can also be stopped earlier.</summary>
    public Jobs Part()
    {
        var part = new Jobs(time, report) { KeepsContext = KeepsContext, _running = _running };
        var link = Stopping.Register(part.Stop);
        part.Stopping.Register(() => link.Unregister());
        return part;
    }

    /// <summary>Does the work once.</summary>
    public void Start(string name, Func<CancellationToken, Task> work) => Keep(RunAsync(name, work));

    /// <summary>As <see cref="Repeat"/>, for work that never waits.</summary>
    public void RepeatAction(string name, TimeSpan pause, Action work) => Repeat(name, pause, _ =>
    {
        work();
        return Task.CompletedTask;
    });

    /// <summary>Does the work now, and again after each pause. A failure ends only its round.</summary>
    public void Repeat(string name, TimeSpan pause, Func<CancellationToken, Task> work) => Start(name, async stop =>
    {
        while (!stop.IsCancellationRequested)
        {
            await RunAsync(name, work).ConfigureAwait(KeepsContext);
            await Task.Delay(pause, time, stop).ConfigureAwait(KeepsContext);
        }
    });

    /// <summary>Returns an action that starts the work, unless it runs already.</summary>
    public Action OnDemand(string name, Func<CancellationToken, Task> work)
    {
        var isRunning = 0;
        return () =>
        {
            if (Interlocked.Exchange(ref isRunning, 1) == 0)
                Start(name, RunOnceAsync);
        };

        async Task RunOnceAsync(CancellationToken stop)
        {
            await RunAsync(name, work).ConfigureAwait(KeepsContext);
            Volatile.Write(ref isRunning, 0);
        }
    }

    /// <summary>Tells all jobs to stop.</summary>
    public void Stop() => _stop.Cancel();

    /// <summary>Tells all jobs to stop, and waits for them, but not for a job that still waits for a group that is away.</summary>
    public async Task StopAsync()
    {
        Stop();
        Task all;
        lock (_running)
            all = Task.WhenAll(_running);
        await all.WaitAsync(StopLimit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static void Log(ILoggingAdapter log, string name, Exception failure, bool isPassing)
    {
        if (isPassing)
            log.Debug("the job '{0}' must wait: {1}", name, failure.Message);
        else
            log.Error(failure, "the job '{0}' has failed", name);
    }

    private void Keep(Task job)
    {
        lock (_running)
        {
            _running.RemoveAll(other => other.IsCompleted);
            _running.Add(job);
        }
    }

    private async Task RunAsync(string name, Func<CancellationToken, Task> work)
    {
        try
        {
            if (!_stop.IsCancellationRequested)
                await work(_stop.Token).ConfigureAwait(KeepsContext);
        }
        catch (Exception e)
        {
            if (!_stop.IsCancellationRequested)
                report(name, e, e is OperationFailedException or CompactedException);
        }
    }
}
