using System.Collections.Concurrent;
using Actors.Replication;

namespace Actors.Persistence;

/// <summary>Fails the streams of queries just before the actor system ends.</summary>
/// <remarks>Akka stops a stream without a failure, and the task of <c>RunForeach</c> or <c>Sink.Ignore</c> then never completes.</remarks>
internal sealed class OpenQueries
{
    private readonly ConcurrentDictionary<Action, TaskCompletionSource> _open = [];

    public OpenQueries(Jobs jobs) => jobs.Start("end the queries", FailAtStopAsync);

    public void Add(Action fail) => _open[fail] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Remove(Action fail)
    {
        if (_open.TryRemove(fail, out var ended))
            ended.SetResult();
    }

    private async Task FailAtStopAsync(CancellationToken stop)
    {
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var fail in _open.Keys)
            fail();
        await Task.WhenAll(_open.Values.Select(ended => ended.Task)).ConfigureAwait(false);
    }
}
