using Actors.Persistence.EntityStore;
using Actors.Transactions;

namespace Actors.Persistence.Moves;

/// <summary>One call of <see cref="JournalMove"/>. The README has the protocol.</summary>
internal sealed class MoveRun(JournalGroups source, JournalGroups target, long run)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly List<MovingGroup> _sources = GroupsOf(source, new MoveState(MovePhase.Open, run, target.Names[0]));
    private readonly List<MovingGroup> _targets = GroupsOf(target, new MoveState(MovePhase.Filling, run, source.Names[0]));
    private readonly HistoryCopy _histories = new(source, target, run);

    /// <summary>True when an earlier call has decided the move, so that only its end may be missing.</summary>
    private bool IsDecided { get; init; }

    /// <exception cref="InvalidOperationException">These journals cannot take part.</exception>
    public static async Task<MoveRun> CreateAsync(JournalGroups source, JournalGroups target)
    {
        var from = await MovingGroup.StatusAsync(source).ConfigureAwait(false);
        var to = await MovingGroup.StatusAsync(target).ConfigureAwait(false);
        var first = from[0].State;
        if (first.Phase is MovePhase.Moved && first.Partner == target.Names[0])
            return new MoveRun(source, target, first.Run) { IsDecided = true };
        if (first.Phase is MovePhase.Moved or MovePhase.Filling)
            throw new InvalidOperationException(first.Refusal);
        if (to.Any(each => each.Ids > 0 && (each.State.Phase is not MovePhase.Filling || each.State.Partner != source.Names[0])))
            throw new InvalidOperationException($"'{target.Names[0]}' has data of its own: move to a new plugin id");
        if (to.Any(each => each.Ids > 0) && from.Any(each => each.State.Partner != target.Names[0]))
        {
            throw new InvalidOperationException(
                $"'{source.Names[0]}' has gone back in time, or has begun another move, since its last copy: move to a new plugin id");
        }

        return new MoveRun(source, target, Math.Max(MoveGuard.Run, from.Concat(to).Max(each => each.State.Run)) + 1);
    }

    public async Task PrepareAsync(CancellationToken cancellation)
    {
        if (IsDecided)
            return;
        foreach (var group in _sources.Concat(_targets))
            await group.BeginAsync().ConfigureAwait(false);
        await Task.WhenAll(_targets.Select(group => group.FinishAsync(MoveStep.ClearRows))).ConfigureAwait(false);
        await _histories.RunAsync(cancellation).ConfigureAwait(false);
    }

    /// <param name="plugin">The id of the source.</param>
    /// <param name="whenRead">Ends when the readers of the source have all of its events.</param>
    public async Task CompleteAsync(string plugin, Func<CancellationToken, Task> whenRead, CancellationToken cancellation)
    {
        await PrepareAsync(cancellation).ConfigureAwait(false);
        try
        {
            if (!IsDecided)
                await CloseAndCopyAsync(whenRead, cancellation).ConfigureAwait(false);
            await _sources[0].SetAsync(MovePhase.Moved).ConfigureAwait(false);
        }
        catch
        {
            // The first group refuses this if the move is decided after all.
            await SetAsync(_sources, MovePhase.Open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await SetAsync(_sources, MovePhase.Moved).ConfigureAwait(false);
        var origin = new MoveOrigin(plugin, await FormerGroupsAsync().ConfigureAwait(false));
        foreach (var group in _targets)
            await group.OpenAsync(origin).ConfigureAwait(false);
        await Task.WhenAll(_sources.Select(group => group.FinishAsync(MoveStep.Empty))).ConfigureAwait(false);
    }

    private static List<MovingGroup> GroupsOf(JournalGroups journal, MoveState first) =>
        [.. journal.Unchecked.Select(group => new MovingGroup(group, first))];

    private static async Task SetAsync(List<MovingGroup> groups, MovePhase phase)
    {
        foreach (var group in groups)
            await group.SetAsync(phase).ConfigureAwait(false);
    }

    private static async Task DrainAsync(MovingGroup group, CancellationToken cancellation)
    {
        var time = group.Journal.Time;
        var progressAt = time.GetTimestamp();
        byte[] cursor = [];
        while (await group.AdvanceAsync(MoveStep.FindMessage, cursor).ConfigureAwait(false) is [_, ..] next)
        {
            if (!next.SequenceEqual(cursor))
                progressAt = time.GetTimestamp();
            else if (time.GetElapsedTime(progressAt) < group.Journal.Patience)
                await Task.Delay(Pause, time, cancellation).ConfigureAwait(false);
            else
                throw new InvalidOperationException($"a message of group '{group.Journal.Group.Id}' does not arrive: see 'actors backlog'");
            cursor = next;
        }
    }

    private async Task<FormerGroup[]> FormerGroupsAsync()
    {
        var earlier = (await MovingGroup.StatusAsync(source.Unchecked[0]).ConfigureAwait(false)).State.Origin?.Groups ?? [];
        var revisions = await Task.WhenAll(source.Unchecked.Select(group => group.PresentAsync())).ConfigureAwait(false);
        return [.. earlier, .. source.Names.Select((name, index) => new FormerGroup(name, index, source.Count, revisions[index]))];
    }

    private async Task CloseAndCopyAsync(Func<CancellationToken, Task> whenRead, CancellationToken cancellation)
    {
        await SetAsync(_sources, MovePhase.Closed).ConfigureAwait(false);
        await source.SweepAllAsync().ConfigureAwait(false);
        await Task.WhenAll(_sources.Select(group => DrainAsync(group, cancellation))).ConfigureAwait(false);
        await Task.WhenAll(source.Unchecked.Select(group => group.Entities.FinishErasuresAsync())).ConfigureAwait(false);
        await Task.WhenAll(whenRead(cancellation), CopyAsync(cancellation)).ConfigureAwait(false);
    }

    private async Task CopyAsync(CancellationToken cancellation)
    {
        await _histories.RunAsync(cancellation).ConfigureAwait(false);
        var rows = new RowCopy(target, _targets);
        await Task.WhenAll(_sources.Select(group => rows.RunAsync(group, cancellation))).ConfigureAwait(false);

        // The receipts of calls stay behind, so the target must not run such a call again. A wrong clock must not bar new ones for long.
        var latestCall = (await MovingGroup.StatusAsync(source).ConfigureAwait(false)).Max(each => each.LatestCall);
        var floor = Math.Min(latestCall + 1, source.Unchecked[0].Time.GetUtcNow().ToUnixTimeMilliseconds() + Receipts.CallRetentionMs);
        await Task.WhenAll(target.Unchecked.Select(group => new ErasureJournal(group).ReleaseReceiptsAsync(floor, asksBefore: 0)))
            .ConfigureAwait(false);
    }
}
