using System.Diagnostics;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Members;
using Actors.Replication;

namespace Actors.EntityRuntime;

/// <summary>Does the work of one entity of a <see cref="DueList"/>. It may fail, because the entity then stays in the list.</summary>
internal delegate Task DueWork(EntityJournal journal, string id, CancellationToken stop);

/// <summary>Follows one <see cref="DueList"/> of one journal group. While that is empty, it reads nothing.</summary>
/// <remarks>Retries and backlogs have their own pass, so that they never hide new work.</remarks>
internal sealed class DueFeed(EntityJournal journal, byte[] list, DueWork work)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>When the pass for new work has been behind for so long, it leaves all but the newest to the other pass.</summary>
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(1);

    private volatile byte[] _cursor = [];
    private byte[] _oldBacklogEnd = [];     // what has waited for this feed's start may be too much to read

    public static string RoleOf(DueKind kind, string name) =>
        (kind is DueKind.Inbox ? ErasureRoles.EntityPrefix : "actors-effects-") + Uri.EscapeDataString(name);

    /// <summary>Runs a feed for each group, while this is the oldest member with the role.</summary>
    public static void Start(EntityHost host, DueKind kind, string name, DueWork work)
    {
        new OldestMember(host.System, host.Node.Jobs, RoleOf(kind, name), jobs => jobs.Start($"find the journal of {name}", async stop =>
        {
            var groups = await host.Journal.Settled.WaitAsync(stop).ConfigureAwait(false);
            foreach (var journal in groups.Unchecked)
                new DueFeed(journal.Entities, DueList.PrefixOf(kind, name), work).Start(jobs, name);
        })).Subscribe();
    }

    private void Start(Jobs jobs, string name)
    {
        var news = new JournalNews(journal.Events, jobs, list);
        var forNew = news.Listen(Topics.DueEntities, jobs.Stopping);
        var forRetries = news.Listen(Topics.DueEntities, jobs.Stopping);
        jobs.Repeat($"fetch the due work of {name}", Pause, stop => FollowAsync(forNew, stop));
        jobs.Repeat($"retry the due work of {name}", Pause, stop => RetryAsync(forRetries, stop));
    }

    private async Task FollowAsync(JournalNews.Listener news, CancellationToken stop)
    {
        var running = new DueWindow(DueWindow.DefaultPlaces);
        while (!stop.IsCancellationRequested)
        {
            var change = news.NextAsync();
            if (!await TryCatchUpAsync(running, stop).ConfigureAwait(false))
            {
                running = new DueWindow(DueWindow.DefaultPlaces);       // the backlog may never leave its places
                await StartAsync(await SkipToNewestAsync().ConfigureAwait(false), running, stop).ConfigureAwait(false);
            }

            await change.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Starts all work after the cursor. False when that takes longer than <see cref="MaxLag"/>.</summary>
    private async Task<bool> TryCatchUpAsync(DueWindow running, CancellationToken stop)
    {
        var since = Stopwatch.GetTimestamp();
        while (true)
        {
            var page = await journal.ReadDueAsync(list, _cursor).ConfigureAwait(false);
            if (page.HasMore && _cursor is [])
                _oldBacklogEnd = DueList.CursorAfter(await journal.Events.PresentAsync().ConfigureAwait(false));
            foreach (var entity in page.Items)
            {
                if (!await running.WaitForPlaceAsync(MaxLag - Stopwatch.GetElapsedTime(since)).ConfigureAwait(false))
                    return false;
                stop.ThrowIfCancellationRequested();
                running.Add(work(journal, entity.Id, stop), stop);
                _cursor = entity.Cursor;
            }

            if (!page.HasMore || Stopwatch.GetElapsedTime(since) > MaxLag)
                return !page.HasMore;
        }
    }

    /// <summary>Moves the cursor to the end of the list, and returns the last entities on its way. They fit into one window.</summary>
    private async Task<List<DueEntity>> SkipToNewestAsync()
    {
        List<DueEntity> newest = [];
        if (_oldBacklogEnd.AsSpan().SequenceCompareTo(_cursor) > 0)
            _cursor = _oldBacklogEnd;
        while (true)
        {
            var page = await journal.ReadDueAsync(list, _cursor).ConfigureAwait(false);
            newest = [.. newest.Concat(page.Items).TakeLast(DueWindow.DefaultPlaces)];
            if (page.Items is [.., var last])
                _cursor = last.Cursor;
            if (!page.HasMore)
                return newest;
        }
    }

    // A restore or a loss may put entries before the cursor. Both begin the watch again, which counts as a change.
    private async Task RetryAsync(JournalNews.Listener news, CancellationToken stop)
    {
        var change = news.NextAsync();
        var end = _cursor;
        var page = await journal.ReadDueAsync(list, after: []).ConfigureAwait(false);
        if (page.Items.Count == 0)
            await change.WaitAsync(stop).ConfigureAwait(false);
        var running = new DueWindow(DueWindow.DefaultPlaces);
        for (; ; page = await journal.ReadDueAsync(list, page.Items[^1].Cursor).ConfigureAwait(false))
        {
            var tried = page.Items.FindAll(entity => entity.Cursor.AsSpan().SequenceCompareTo(end) <= 0);
            await StartAsync(tried, running, stop).ConfigureAwait(false);
            if (!page.HasMore || tried.Count < page.Items.Count)
                return;
        }
    }

    private async Task StartAsync(List<DueEntity> entities, DueWindow running, CancellationToken stop)
    {
        foreach (var entity in entities)
        {
            await running.WaitForPlaceAsync().ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            running.Add(work(journal, entity.Id, stop), stop);
        }
    }
}
