using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Event;

namespace Actors.Persistence.Projections;

/// <summary>Does the task of one <see cref="Turn"/>: it brings the events of a slice to the target.</summary>
/// <remarks>
/// It writes a new fence into the target, and then asks whether the turn is still its own. So a successor's fence always comes later, and
/// fences need not grow. That keeps them right when the cluster and a database are restored to different moments.
/// </remarks>
internal sealed class SliceRun(ProjectionParts parts, Turn turn, Jobs jobs)
{
    private const int MaxErrorLength = 300;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    private volatile EventFeed? _feed;
    private volatile string? _offset;
    private volatile string _error = "";
    private SliceFence _fence;
    private int _setbacks;

    public Turn Turn => turn;

    public Task Ended { get; private set; } = Task.CompletedTask;

    public TimeSpan Lag => new(_feed?.WaitsSince is { } since ? Math.Max(0, parts.Time.GetUtcNow().UtcTicks - since) : 0);

    public bool IsFailing => _error.Length > 0 || turn.Task is ProjectionState.Stopped;

    /// <summary>Null while there is nothing to say.</summary>
    public SliceReport? Report => _offset is null && _error.Length == 0 ? null : new(turn, _offset ?? "", Lag, _error);

    private CancellationToken Stopping => jobs.Stopping;

    /// <param name="earlier">The runs on this node that were stopped for this one. They may still commit what they have handled.</param>
    public void Start(Task earlier) => jobs.Start($"run the projection {parts.Name}", _ => Ended = RunAsync(earlier));

    public void Stop() => jobs.Stop();

    private static TimeSpan Doubled(TimeSpan first, int times, TimeSpan limit) =>
        TimeSpan.FromSeconds(Math.Min(first.TotalSeconds * Math.Pow(2, times), limit.TotalSeconds));

    private static string Line(string text) => string.Concat(text.ReplaceLineEndings(" ").EnumerateRunes().Take(MaxErrorLength));

    private async Task RunAsync(Task earlier)
    {
        await earlier.WaitAsync(ProjectionControl.Silence, parts.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await DoTaskAsync().ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (!Stopping.IsCancellationRequested)
            {
                // Moves and failovers cause short setbacks, which are not worth a warning.
                const int QuietSetbacks = 6;
                _error = Line(e.Message);
                if (_setbacks == QuietSetbacks)
                    parts.Log.Warning("projection '{0}' must wait: {1}", parts.Name, _error);
                await parts.PauseAsync(Doubled(FirstPause, _setbacks++, ProjectionControl.Silence), Stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task DoTaskAsync()
    {
        var offset = await OpenAsync().ConfigureAwait(false);
        if (turn.Task is ProjectionState.Clearing)
        {
            await parts.Target.ClearAsync(_fence, Stopping).ConfigureAwait(false);
            await NoteAsync(SliceNews.Cleared).ConfigureAwait(false);
            return;
        }

        _offset = offset;
        var journal = await parts.Journal.WaitAsync(Stopping).ConfigureAwait(false);
        var places = offset.Length == 0 ? new long[journal.Count] : [.. GroupOffsets.Parse(offset).Positions];
        if (!await journal.HasReachedAsync(places).ConfigureAwait(false))
        {
            if (turn.Task is ProjectionState.Running)
                await GiveUpAsync(Line($"rebuild it, because its offset is of another journal: {offset}"), null).ConfigureAwait(false);
            return;
        }

        var reading = jobs.Part();
        try
        {
            var feed = new EventFeed(parts, journal, new IdSlice(turn.Slice, parts.Settings.Slices), places);
            (_feed, _error) = (feed, "");
            feed.Start(reading.Stopping);

            // A slice that must wait reads only its next event, to know its lag.
            await (turn.Task is ProjectionState.Running ? ProjectAsync(feed) : feed.PeekAsync(1, Stopping)).ConfigureAwait(false);
        }
        finally
        {
            reading.Stop();
        }
    }

    private async Task<string> OpenAsync()
    {
        await NoteAsync(SliceNews.None).ConfigureAwait(false);      // a node that is cut off must not disturb its successor
        _fence = new SliceFence(parts.Name, turn.Slice, parts.Random.NextInt64(long.MaxValue / 2));
        var offset = await parts.Target.OpenAsync(_fence, Stopping).ConfigureAwait(false);
        await NoteAsync(SliceNews.Opened).ConfigureAwait(false);
        return offset;
    }

    /// <summary>Commits batches until the slice stops. A batch that fails is halved until its failing event is alone.</summary>
    private async Task ProjectAsync(EventFeed feed)
    {
        for (var (limit, failures) = (parts.Settings.BatchSize, 0); ;)
        {
            var events = await feed.PeekAsync(limit, Stopping).ConfigureAwait(false);
            try
            {
                var count = await parts.Target.CommitAsync(_fence, events, Stopping).ConfigureAwait(false);
                (_fence, _offset, _error, _setbacks) = (_fence.Next, events[count - 1].OffsetText, "", 0);
                (limit, failures) = (Math.Min(2 * limit, parts.Settings.BatchSize), 0);
                ProjectionMeter.Count(ProjectionMeter.Events, parts, count);
                feed.Remove(count);
            }
            catch (BlamedException e)
            {
                // Halving the batch would kill more nodes.
                await GiveUpAsync(Line($"{events[0]}, or a later event of its batch, is parked: {e.Message}"), null).ConfigureAwait(false);
                return;
            }
            catch (EventFailedException e) when (!Stopping.IsCancellationRequested)
            {
                // The event is to blame only if the target works, and has not committed it after all.
                if (await OpenAsync().ConfigureAwait(false) != _offset)
                    throw;
                var isFound = e.IsOfFirst || events.Length == 1;
                limit = isFound ? 1 : events.Length / 2;
                if (isFound && !await MayContinueAsync(events[0], e.InnerException!, failures++).ConfigureAwait(false))
                    return;
            }
        }
    }

    private async Task<bool> MayContinueAsync(PendingEvent failed, Exception cause, int retries)
    {
        var (settings, line) = (parts.Settings, _error = Line($"{failed} has failed: {cause.Message}"));
        ProjectionMeter.Count(ProjectionMeter.Failures, parts, 1);
        if (retries < settings.Retries)
        {
            parts.Log.Warning("projection '{0}' will try again: {1}", parts.Name, line);
            await parts.PauseAsync(Doubled(settings.RetryAfter, retries, ProjectionSettings.LongestPause), Stopping).ConfigureAwait(false);
            return true;
        }

        if (settings.OnFailure is OnFailure.Stop || retries > settings.Retries)     // then even the offset alone has failed
        {
            await GiveUpAsync(line, cause).ConfigureAwait(false);
            return false;
        }

        await NoteAsync(SliceNews.Skipped, line).ConfigureAwait(false);
        parts.Log.Error(cause, "projection '{0}' skips an event: {1}", parts.Name, line);
        ProjectionMeter.Count(ProjectionMeter.Skipped, parts, 1);
        failed.Skip();
        return true;
    }

    private Task<ControlReply> GiveUpAsync(string line, Exception? cause)
    {
        parts.Log.Error(cause, "projection '{0}' stops: {1}", parts.Name, line);
        return NoteAsync(SliceNews.Stopped, line);
    }

    /// <exception cref="OperationFailedException">The turn is over, or the group does not answer.</exception>
    private Task<ControlReply> NoteAsync(SliceNews news, string error = "") =>
        parts.TellAsync(new ControlRequest.Note(parts.Name, turn, news, error));
}
