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
    }

    /// <param name="ended">Completes with the work, and never fails.</param>
    /// <param name="endedOrSlow">The same, but it also completes when the work counts as slow.</param>
    public void Add(Task ended, Task endedOrSlow) => _running.Add(new Work(ended, endedOrSlow));

    public bool HasPlace() => _running.Count < places || FreePlaces();

    /// <summary>Also ends, without an exception, when <paramref name="giveUp"/> is cancelled.</summary>
    public async ValueTask WaitForPlaceAsync(CancellationToken giveUp = default)
    {
        while (!giveUp.IsCancellationRequested && !HasPlace())
            await QuietlyAsync(Task.WhenAny(_running.Select(work => work.Leaves)).WaitAsync(giveUp)).ConfigureAwait(false);
    }

    private static async Task QuietlyAsync(Task task) => await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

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
