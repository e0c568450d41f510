using System.Diagnostics;
using System.Text;
using Actors.Persistence;
using Actors.Persistence.IndexStore;

namespace Actors.Indexes;

/// <summary>Gives one index in one group the rows that no commit has brought. While the index is complete, it reads nothing.</summary>
/// <param name="hasOnlyOwnCode">True when no member makes other rows than this one.</param>
/// <param name="places">Bounds the builders of a node that work at a time.</param>
internal sealed class IndexBuilder(
    HostedIndex index, JournalGroups groups, int group, RowReplay replay, Func<bool> hasOnlyOwnCode, SemaphoreSlim places)
{
    /// <summary>For what publishes no news: a level, the first ids of a group, and the end of a roll-out.</summary>
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>The constructor of a failed entity may only have lacked a service.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly IndexGroups _all = index.In(groups);
    private readonly JournalClient _journal = groups.Unchecked[group];
    private long? _retriedAt;

    private IndexDefinition Definition => _all.Definition;

    public async Task RunAsync(JournalNews.Listener news, CancellationToken stop)
    {
        await groups.ReaderAsync(group).ConfigureAwait(false);
        try
        {
            while (!stop.IsCancellationRequested)
            {
                var change = news.NextAsync();
                var pause = await TakeStepAsync(stop).ConfigureAwait(false);
                await change.WaitAsync(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            IndexMeter.Forget(this);
        }
    }

    /// <summary>Returns how long it may rest without news.</summary>
    private async Task<TimeSpan> TakeStepAsync(CancellationToken stop)
    {
        if (!await _journal.Indexes.HasLevelAsync().ConfigureAwait(false))
            return Poll / 4;
        var status = await _journal.Indexes.StatusAsync(Definition).ConfigureAwait(false);
        if (status.Index is not { MayLackClaims: false } state)
            return status is { Index: null, LacksRows: false } ? Poll : await DeclareAsync().ConfigureAwait(false);

        IndexMeter.Show(this, _journal.Group.Id.Value, state);
        var hasFailures = state.Failed + state.LeftOut > 0;
        var isRetryDue = hasFailures && (_retriedAt is not { } last || Stopwatch.GetElapsedTime(last) > RetryInterval);
        var needsRefresh = state.Code != index.Code || state.HasOtherCode;
        if (state.Cursor is not null || state.Stale > 0 || isRetryDue)
            await WorkAsync(state, isRetryDue, stop).ConfigureAwait(false);
        else if (needsRefresh && hasOnlyOwnCode())
            await _journal.Indexes.RefreshAsync(Definition, index.Code).ConfigureAwait(false);
        else if (needsRefresh)
            return Poll;
        else
            return hasFailures ? RetryInterval : Timeout.InfiniteTimeSpan;
        return TimeSpan.Zero;
    }

    private async Task<TimeSpan> DeclareAsync()
    {
        try
        {
            await _all.DeclareAsync(_journal).ConfigureAwait(false);
            return TimeSpan.Zero;
        }
        catch (IndexIncompleteException)
        {
            return Poll / 4;
        }
    }

    // During a refresh, queries wait for stale entities, and not for the walk.
    private async Task WorkAsync(IndexState state, bool isRetryDue, CancellationToken stop)
    {
        await places.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            if (state.Stale > 0)
                await RepairAsync(state, RowsState.Stale, stop).ConfigureAwait(false);
            if (state.Cursor is { } cursor)
                await WalkAsync(state, cursor).ConfigureAwait(false);
            if (!isRetryDue)
                return;
            await RepairAsync(state, RowsState.Failed, stop).ConfigureAwait(false);
            await RepairAsync(state, RowsState.LeftOut, stop).ConfigureAwait(false);
            _retriedAt = Stopwatch.GetTimestamp();
        }
        finally
        {
            places.Release();
        }
    }

    private async Task WalkAsync(IndexState state, byte[] cursor)
    {
        var page = await _journal.Indexes.ReadHistoriesAsync(Definition, from: cursor is [] ? [] : [.. cursor, 0]).ConfigureAwait(false);
        var lacking = page.Items.FindAll(each => each.Listed is not { State: RowsState.Current } listed || listed.Code != index.Code);
        var last = page.HasMore ? Encoding.UTF8.GetBytes(page.Items[^1].PersistenceId) : null;
        await StoreAsync(state, lacking, new WalkStep(cursor, last, page.Items.Count)).ConfigureAwait(false);
    }

    private async Task RepairAsync(IndexState state, RowsState mark, CancellationToken stop)
    {
        for (byte[]? from = []; from is not null && !stop.IsCancellationRequested;)
        {
            var marks = await _journal.Indexes.ReadMarksAsync(state, mark, from).ConfigureAwait(false);
            var reads = marks.Items.Select(each => _journal.Indexes.ReadHistoriesAsync(Definition, from: each.Id, limit: 1));
            List<StoredHistory> histories = [.. (await Task.WhenAll(reads).ConfigureAwait(false)).SelectMany(page => page.Items)];
            if (histories.Count > 0)
                await StoreAsync(state, histories, step: null).ConfigureAwait(false);
            from = marks.HasMore ? [.. marks.Items[^1].Id, 0] : null;
        }
    }

    private async Task StoreAsync(IndexState state, List<StoredHistory> histories, WalkStep? step)
    {
        var sets = await replay.RowsOfAsync(groups, _journal, histories).ConfigureAwait(false);
        List<BuiltRows> built =
            [.. histories.Zip(
                sets, (history, set) => new BuiltRows(Encoding.UTF8.GetBytes(history.PersistenceId), history.Start.Head.Version, set))];
        if (Definition.UsesClaims)
        {
            var unclaimed = built.Where((each, at) => !Claims.AreEnough(state, each.Set, histories[at].Listed));
            await Task.WhenAll(unclaimed.Select(each => _all.Keys.AddAsync(each.Set, each.PersistenceId, each.Version, state.Epoch)))
                .ConfigureAwait(false);
        }

        await _journal.Indexes.BuildAsync(state, built, step).ConfigureAwait(false);
    }
}
