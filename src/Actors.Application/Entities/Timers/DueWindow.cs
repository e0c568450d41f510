using System.Diagnostics;

namespace Actors.EntityRuntime;

/// <summary>Limits the running work of a <see cref="DueFeed"/> or of senders, so that they start no more than the nodes finish.</summary>
/// <remarks>Slow work leaves its place only after later work has ended. Otherwise all are slow, and more work would only queue.</remarks>
internal sealed class DueWindow(int places)
{
    public const int DefaultPlaces = 256;

    /// <summary>A slower entity may leave its place to the next one.</summary>
    private static readonly TimeSpan SlowWork = TimeSpan.FromMilliseconds(500);

    private readonly List<Work> _running = [];

    /// <param name="work">It may fail.</param>
    public void Add(Task work, CancellationToken stop)
    {
        var ended = QuietlyAsync(work);
        Add(ended, QuietlyAsync(ended.WaitAsync(SlowWork, stop)));

        static async Task QuietlyAsync(Task task) => await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <param name="ended">Completes with the work, and never fails.</param>
    /// <param name="endedOrSlow">The same, but it also completes when the work counts as slow.</param>
    public void Add(Task ended, Task endedOrSlow) => _running.Add(new Work(ended, endedOrSlow));

    public bool HasPlace() => _running.Count < places || FreePlaces();

    /// <summary>False when the limit has passed first. Without one, it waits for good.</summary>
    public async ValueTask<bool> WaitForPlaceAsync(TimeSpan? limit = null)
    {
        for (var since = Stopwatch.GetTimestamp(); !HasPlace();)
        {
            var left = limit - Stopwatch.GetElapsedTime(since);
            if (left < TimeSpan.FromMilliseconds(1))        // a shorter timer would not wait
                return false;
            Task anyLeaves = Task.WhenAny(_running.Select(work => work.Leaves)).WaitAsync(left ?? Timeout.InfiniteTimeSpan);
            await anyLeaves.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }

    private bool FreePlaces()
    {
        var lastEnded = _running.FindLastIndex(work => work.Ended.IsCompleted);
        for (var earlier = 0; earlier < lastEnded; earlier++)
            _running[earlier].IsOvertaken = true;
        return _running.RemoveAll(work => work.Leaves.IsCompleted) > 0;
    }

    private sealed class Work(Task ended, Task endedOrSlow)
    {
        public Task Ended => ended;

        public bool IsOvertaken { get; set; }

        public Task Leaves => IsOvertaken ? endedOrSlow : ended;
    }
}
