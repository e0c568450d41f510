using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>Logs the first refused web request with each status, and sums up those of the next seconds. Thread-safe.</summary>
internal sealed class RefusalLog(ILogger log, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, (long Count, string LastReason)> _unlogged = [];

    public void Add(int status, string reason)
    {
        lock (_lock)
        {
            var isFirst = !_unlogged.TryGetValue(status, out var earlier);
            _unlogged[status] = (isFirst ? 0 : earlier.Count + 1, reason);
            if (!isFirst)
                return;
        }

        log.LogWarning("a request gets the status {Status}: {Reason}", status, reason);
        _ = SumUpAsync(status);
    }

    private async Task SumUpAsync(int status)
    {
        while (true)
        {
            await Task.Delay(Interval, time).ConfigureAwait(false);
            var (count, reason) = Take(status);
            if (count == 0)
                return;
            log.LogWarning(
                "{Count} more requests got the status {Status} in {Seconds} s, the last: {Reason}",
                count, status, Interval.TotalSeconds, reason);
        }
    }

    private (long Count, string LastReason) Take(int status)
    {
        lock (_lock)
        {
            _unlogged.Remove(status, out var sum);
            if (sum.Count > 0)
                _unlogged[status] = (0, "");
            return sum;
        }
    }
}
