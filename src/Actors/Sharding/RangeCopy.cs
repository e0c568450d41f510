using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;

namespace Actors.Sharding;

/// <summary>One copy of a range, from its source to its target. It reads all keys first, and then again and again those that have changed.</summary>
/// <param name="number">The number of the hand-over.</param>
/// <param name="copy">See <see cref="Handover.Copy"/>.</param>
/// <param name="read">Reads a page from the source within a time-out, and returns the revision that it shows.</param>
/// <param name="apply">Applies a step at the target within a time-out.</param>
/// <param name="time">Measures the pauses.</param>
internal sealed class RangeCopy(long number, long copy, Func<RangeRead, TimeSpan?, Task<(RangePage Page, long Revision)>> read, Func<RangeStep, TimeSpan?, Task<GroupReply>> apply, TimeProvider time)
{
    private StateCursor _from = StateCursor.Start;
    private StateCursor _tokens = StateCursor.Start;    // the age of the last token
    private long _copiedAt = -1;        // the copy has all changes up to this revision, or gets them from the notes
    private long _chunk;
    private (long Start, TimeSpan Limit)? _end;

    /// <summary>Clients wait for the end of the copy from now on. Until then, the copy leaves half of the time to their requests.</summary>
    public void EndWithin(TimeSpan limit) => _end = (time.GetTimestamp(), limit);

    /// <summary>The time that is left for the next step; null for any.</summary>
    /// <exception cref="OperationFailedException">None is left.</exception>
    private TimeSpan? Left
        => _end is not var (start, limit) ? null
        : limit - time.GetElapsedTime(start) is { Ticks: > 0 } left ? left
        : throw new OperationFailedException(Outcome.Unavailable, $"the last changes were not copied within {limit.TotalSeconds} s");

    /// <summary>Adds the next chunk of all keys. True when it was the last.</summary>
    public async Task<bool> AddNextAsync()
    {
        var (page, revision) = await read(new RangeRead(RangeReadKind.All, number, copy, _from), null).ConfigureAwait(false);
        if (_copiedAt < 0)
            _copiedAt = revision;       // later pages show later changes, which are noted
        await AddAsync(page).ConfigureAwait(false);
        _from = page.Next;
        return page.IsLast;
    }

    /// <summary>Adds everything that has changed since the last call. True when that was little.</summary>
    /// <exception cref="OperationFailedException">The source has lost its notes.</exception>
    public async Task<bool> AddChangesAsync()
    {
        var (pages, from, since, isLast) = (0, StateCursor.Start, _copiedAt, false);
        for (; !isLast; pages++)
        {
            var (page, revision) = await read(new RangeRead(RangeReadKind.Changes, number, since, from), Left).ConfigureAwait(false);
            if (!page.IsKnown)
                throw new OperationFailedException(Outcome.Unavailable, "the source has restarted, or too many of its keys have changed during the copy");
            if (pages == 0)
                _copiedAt = revision;
            await AddAsync(page).ConfigureAwait(false);
            (from, isLast) = (page.Next, page.IsLast);
        }

        for (isLast = false; !isLast; pages++)
        {
            var (page, _) = await read(new RangeRead(RangeReadKind.Tokens, number, 0, _tokens), Left).ConfigureAwait(false);
            await AddAsync(page).ConfigureAwait(false);
            (_tokens, isLast) = (page.Next, page.IsLast);
        }

        return pages == 2;
    }

    /// <summary>Tells the target that the copy is complete.</summary>
    /// <param name="revision">The source's last revision in the range.</param>
    public Task<GroupReply> CompleteAsync(long revision) => apply(new RangeStep(RangeStepKind.Complete) { Number = number, Copy = copy, Chunk = _chunk, Revision = revision }, Left);

    private async Task AddAsync(RangePage page)
    {
        if (page.IsEmpty)
            return;
        var start = time.GetTimestamp();
        await apply(new RangeStep(RangeStepKind.Add) { Number = number, Copy = copy, Chunk = _chunk, Content = page.Chunk }, Left).ConfigureAwait(false);
        _chunk++;
        if (_end is null)
            await Task.Delay(time.GetElapsedTime(start), time).ConfigureAwait(false);
    }
}
