using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Typed;
using Akka.Event;

namespace Actors.Persistence.Projections;

/// <summary>Does the task of one <see cref="Turn"/>: it brings the events of a slice to the target.</summary>
/// <remarks>
/// It writes a new fence into the target, and then asks whether the turn is still its own. So a successor's fence always comes later, and
/// fences need not grow. That keeps them right when the cluster and a database are restored to different moments.
/// </remarks>
internal sealed partial class SliceRun(ProjectionParts parts, Turn turn, Jobs jobs)
{
    private const int MaxErrorLength = 300;

    /// <summary>Moves and failovers cause so many short setbacks, which are not worth a warning.</summary>
    private const int QuietSetbacks = 6;

    /// <summary>After so many, which take about 11 s, the slice asks for another node.</summary>
    private const int SetbacksBeforeMove = 8;

    private static readonly Backoff SetbackBackoff = new(TimeSpan.FromMilliseconds(50), ProjectionControl.Silence);

    private readonly SliceSubscription _subscription = new(parts, turn, jobs);
    private readonly SliceCatchUp _catchUp = new(parts, turn);
    private volatile bool _isRetry = turn.IsRetry;
    private volatile bool _hasMissed;
    private volatile EventFeed? _feed;
    private volatile string? _offset;
    private volatile string _error = "";
    private SliceFence _fence;
    private int _setbacks;
    private bool _isBeginningChecked;

    public Turn Turn => turn;

    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <inheritdoc cref="EventFeed.Lag"/>
    public TimeSpan? Lag => _feed?.Lag;

    public bool IsFailing => _error.Length > 0 || _isRetry || turn.Task is ProjectionState.Stopped;

    /// <summary>Null while there is nothing to say.</summary>
    public SliceReport? Report =>
        _offset is null && _error.Length == 0 ? null : new(turn, _offset ?? "", Lag ?? SliceReport.UnknownLag, _error);

    private CancellationToken Stopping => jobs.Stopping;

    /// <param name="earlier">The runs on this node that were stopped for this one. They may still commit what they have handled.</param>
    public void Start(Task earlier) => jobs.Start($"run the projection {parts.Name}", _ => Ended = RunAsync(earlier));

    public void Stop() => jobs.Stop();

    private static string Line(string text) => string.Concat(text.ReplaceLineEndings(" ").EnumerateRunes().Take(MaxErrorLength));

    /// <summary>Outer exceptions often say only that something has failed.</summary>
    private static string InnermostMessage(Exception failure) =>
        failure.InnerException is { } inner ? InnermostMessage(inner) : failure.Message;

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
                _error = Line(InnermostMessage(e));
                if (_setbacks == QuietSetbacks)
                    parts.Log.Warning("projection '{0}' must wait: {1}", parts.Name, _error);
                if (_setbacks >= SetbacksBeforeMove && turn.Task is ProjectionState.Running or ProjectionState.Clearing)
                    await ((Task)NoteAsync(SliceNews.Stuck)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await parts.PauseAsync(SetbackBackoff.PauseAfter(_setbacks++), Stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task DoTaskAsync()
    {
        // This comes first, so that deleted events are kept while the target is away.
        if (turn.Task is not ProjectionState.Clearing && await parts.FindJournal().ConfigureAwait(false) is { } known)
            await _subscription.BeginAsync(known).ConfigureAwait(false);
        var offset = await OpenAsync().ConfigureAwait(false);
        var plan = await SlicePlan.ReadAsync(parts, turn).ConfigureAwait(false);
        if (turn.Task is ProjectionState.Clearing)
        {
            await ClearAsync(offset, plan).ConfigureAwait(false);
            return;
        }

        _isBeginningChecked |= offset.Length > 0 || turn.Generation == 0 || plan.HasRead(turn.Slice);
        _offset = offset;
        var journal = await parts.Journal.WaitAsync(Stopping).ConfigureAwait(false);
        await _subscription.BeginAsync(journal).ConfigureAwait(false);
        if (await plan.StartAfter(offset, journal).FindInAsync(journal).ConfigureAwait(false) is not { } start)
        {
            if (turn.Task is ProjectionState.Running)
                await GiveUpAsync(Line($"rebuild it, because its offset is of another journal: {offset}"), null).ConfigureAwait(false);
            return;
        }

        _subscription.Report(start.Places);
        var reading = jobs.Part();
        try
        {
            var gaps = new GapCheck(parts, journal, _subscription.Subscriber, plan, OnMissedAsync);
            if (!_isBeginningChecked)
                await gaps.RequireCompleteAsync(start.Places, Stopping).ConfigureAwait(false);
            _isBeginningChecked = true;
            var feed = new EventFeed(parts, journal, _subscription.Subscriber, plan, start, gaps);
            (_feed, _error) = (feed, "");
            feed.Start(reading.Stopping);
            if (turn.Task is ProjectionState.Running)
                _catchUp.Watch(reading, reopen: feed.Fail);

            // A slice that must wait reads only its next event, to know its lag.
            await (turn.Task is ProjectionState.Running ? ProjectAsync(feed, plan) : feed.PeekAsync(Stopping)).ConfigureAwait(false);
        }
        catch (GapException gap)
        {
            if (turn.Task is ProjectionState.Running)
                await GiveUpAsync(gap.Message, null).ConfigureAwait(false);
        }
        finally
        {
            reading.Stop();
        }
    }

    private SliceFence NewFence(int slice) => new(parts.Name, slice, parts.Random.NextInt64(long.MaxValue / 2));

    private async Task<string> OpenAsync() =>
        await OpenAsync(await _catchUp.MarkAsync(NewFence(turn.Slice)).ConfigureAwait(false)).ConfigureAwait(false);

    private async Task<string> OpenAsync(SliceFence fence)
    {
        await NoteAsync(SliceNews.None).ConfigureAwait(false);      // a node that is cut off must not disturb its successor
        _fence = fence;
        var offset = await parts.Target.OpenAsync(_fence, Stopping).ConfigureAwait(false);
        await NoteAsync(SliceNews.Opened).ConfigureAwait(false);
        return offset;
    }

    /// <summary>Commits batches until the slice stops. A batch that fails is halved until its failing event is alone.</summary>
    private async Task ProjectAsync(EventFeed feed, SlicePlan plan)
    {
        if (await feed.IsEmptyAsync(Stopping).ConfigureAwait(false))
            await OnProgressAsync().ConfigureAwait(false);
        for (var (limit, failures) = (parts.Settings.BatchSize, _isRetry ? parts.Settings.Retries : 0); ;)
        {
            if (_catchUp.IsUnderWay && await feed.HasCaughtUpAsync(Stopping).ConfigureAwait(false))
                await EndCatchUpAsync().ConfigureAwait(false);
            await feed.LingerAsync().ConfigureAwait(false);
            if (await feed.PeekAsync(Stopping).ConfigureAwait(false) is ScanEnd end)
            {
                await parts.Target.CommitOffsetAsync(_fence, end.Offset.ToString(), Stopping).ConfigureAwait(false);
                await OnCommittedAsync(feed, count: 1, end.Offset).ConfigureAwait(false);
                continue;
            }

            var events = await NextBatchAsync(feed, plan, limit).ConfigureAwait(false);
            try
            {
                var count = await ProjectionSpans.CommitAsync(parts, _fence, events, Stopping).ConfigureAwait(false);
                (limit, failures) = (Math.Min(2 * limit, parts.Settings.BatchSize), 0);
                ProjectionMeter.Count(ProjectionMeter.Events, parts, count);
                await OnCommittedAsync(feed, count, events[count - 1].Offset).ConfigureAwait(false);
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

    private async Task EndCatchUpAsync()
    {
        if (await OpenAsync(_catchUp.MarkCaughtUp(NewFence(turn.Slice))).ConfigureAwait(false) != _offset)
            throw new OperationFailedException(Outcome.Unavailable, ProjectedState.Fenced.Text);
        _catchUp.End();
    }

    /// <summary>An event that an operator has skipped begins its batch, so that it is counted once.</summary>
    private async Task<PendingEvent[]> NextBatchAsync(EventFeed feed, SlicePlan plan, int limit)
    {
        var events = feed.FirstEvents(limit);
        if (!events[0].IsSkipped && plan.Skips(events[0]))
            await SkipAsync(events[0], Line($"{events[0]} was skipped by an operator")).ConfigureAwait(false);
        return Array.FindIndex(events, 1, plan.Skips) is > 0 and var next ? events[..next] : events;
    }

    private Task OnCommittedAsync(EventFeed feed, int count, SliceOffset offset)
    {
        _fence = _fence.Next;
        _offset = offset.ToString();
        _error = "";
        feed.Remove(count);
        _subscription.Report(offset.Places);
        return OnProgressAsync();
    }

    private async Task OnProgressAsync()
    {
        _setbacks = 0;
        if (!_isRetry)
            return;
        await NoteAsync(SliceNews.Recovered).ConfigureAwait(false);
        _isRetry = false;
        parts.Log.Info("projection '{0}' continues", parts.Name);
    }

    private async Task OnMissedAsync()
    {
        if (_hasMissed)
            return;
        await NoteAsync(SliceNews.Missed).ConfigureAwait(false);
        _hasMissed = true;
        parts.Log.Error("projection '{0}': {1}", parts.Name, ProjectionAdmin.MissedEvents);
    }

    private async Task<bool> MayContinueAsync(PendingEvent failed, Exception cause, int retries)
    {
        var (settings, line) = (parts.Settings, _error = Line($"{failed} has failed: {InnermostMessage(cause)}"));
        failed.Prepare();
        if (!failed.IsReadable && cause.GetBaseException() is OperationFailedException awaitsRelease)
            throw new OperationFailedException(awaitsRelease.Outcome, line);
        var wouldSkipUnread = settings.OnFailure is OnFailure.Skip && !failed.IsReadable;
        if (wouldSkipUnread && parts.SkipObstacle(failed) is { } obstacle)
        {
            // As with each setback, the slice soon moves to another node.
            throw new OperationFailedException(Outcome.Unavailable, $"{failed} is unreadable here, and is not skipped while {obstacle}");
        }

        ProjectionMeter.Count(ProjectionMeter.Failures, parts, 1);
        if (retries < settings.Retries)
        {
            parts.Log.Warning("projection '{0}' will try again: {1}", parts.Name, line);
            await parts.PauseAsync(settings.Backoff.PauseAfter(retries), Stopping).ConfigureAwait(false);
            return true;
        }

        var maySkip = settings.OnFailure is OnFailure.Skip && !failed.IsErasure;        // its read model would keep the data
        if (!maySkip || retries > settings.Retries)     // then even the offset alone has failed
        {
            var mayRetry = settings.OnFailure is OnFailure.Retry || parts.Target is not HandlerTarget;
            var pause = settings.Backoff.PauseAfter(settings.Retries);
            await GiveUpAsync(line, cause, mayRetry ? new Retry(failed.Id, pause) : null).ConfigureAwait(false);
            return false;
        }

        await SkipAsync(failed, line).ConfigureAwait(false);
        parts.Log.Error(cause, "projection '{0}' skips an event: {1}", parts.Name, line);
        return true;
    }

    private async Task SkipAsync(PendingEvent pending, string line)
    {
        await NoteAsync(SliceNews.Skipped, line).ConfigureAwait(false);
        ProjectionMeter.Count(ProjectionMeter.Skipped, parts, 1);
        pending.Skip();
    }

    private Task<ControlReply> GiveUpAsync(string line, Exception? cause, Retry? retry = null)
    {
        parts.Log.Error(cause, "projection '{0}' stops: {1}", parts.Name, line);
        return parts.TellAsync(NoteOf(SliceNews.Stopped, line) with { Retry = retry });
    }

    /// <exception cref="OperationFailedException">The turn is over, or the group does not answer.</exception>
    private Task<ControlReply> NoteAsync(SliceNews news, string error = "") => parts.TellAsync(NoteOf(news, error));

    private ControlRequest.Note NoteOf(SliceNews news, string error = "") => new(parts.Name, turn, news, error);
}
