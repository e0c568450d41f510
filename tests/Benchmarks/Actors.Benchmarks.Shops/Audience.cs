using System.Diagnostics;

namespace Actors.Benchmarks.Shops;

/// <summary>Listeners of a topic or a live list. Each change has a number, which they all hear.</summary>
internal sealed class Audience(int size, Func<CancellationToken, IAsyncEnumerable<long>> listen)
{
    private const int Changes = 15;

    private static readonly TimeSpan TimeToListen = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>A live list shows at most ten pages a second.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(130);

    private volatile Change _change = new(number: -1, listeners: 0);

    /// <summary>The median of the milliseconds from the start of a change until the last listener has it.</summary>
    public async Task<double> MeasureAsync(Func<long, Task> change)
    {
        using var stop = new CancellationTokenSource();
        var listeners = Task.WhenAll(Enumerable.Range(0, size).Select(_ => ListenAsync(stop.Token)));
        await Task.Delay(TimeToListen);
        List<double> times = [];
        while (times.Count < Changes)
        {
            _change = new Change(DateTime.UtcNow.Ticks, size);
            var start = Stopwatch.GetTimestamp();
            await change(_change.Number);
            times.Add(Stopwatch.GetElapsedTime(start, await _change.HeardAt.WaitAsync(Limit)).TotalMilliseconds);
            await Task.Delay(Pause);
        }

        await stop.CancelAsync();
        await listeners.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return times.Order().ElementAt(Changes / 2);
    }

    private async Task ListenAsync(CancellationToken stop)
    {
        await foreach (var number in listen(stop))
            _change.Hear(number);
    }

    private sealed class Change(long number, int listeners)
    {
        private readonly TaskCompletionSource<long> _heardAt = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _missing = listeners;

        public long Number => number;

        public Task<long> HeardAt => _heardAt.Task;

        public void Hear(long heard)
        {
            if (heard == number && Interlocked.Decrement(ref _missing) == 0)
                _heardAt.SetResult(Stopwatch.GetTimestamp());
        }
    }
}
