using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>A page of the events of a slice.</summary>
/// <param name="Last">The last place of all events.</param>
/// <param name="Seen">The place after which the next page begins.</param>
/// <param name="MissesEvents">True when an event of the slice is gone that this or a later page would have had.</param>
internal readonly record struct SlicePage(IReadOnlyList<StoredEvent> Events, long Last, long Seen, bool MissesEvents);

/// <summary>The requests for <see cref="Subscriptions"/>.</summary>
internal sealed partial class JournalClient
{
    /// <summary>Begins or renews a subscription.</summary>
    /// <param name="committed">The place of the slice's offset, or <see cref="Subscriptions.UnknownPlace"/>.</param>
    /// <param name="mayRest">See <see cref="Subscription.AtRest"/>.</param>
    public async Task SubscribeAsync(Subscriber subscriber, string tag, TimeSpan keepsFor, long committed, bool mayRest = false)
    {
        UntracedWork.Begin();
        var command = Begin(JournalRequest.Subscribe);
        subscriber.Write(command);
        command.Text(tag);
        command.Int64((long)keepsFor.TotalMilliseconds);
        command.Int64(committed);
        if (mayRest)
            command.Bool(true);
        while (new ByteReader(await SubmitAsync(command).ConfigureAwait(false)).Bool())
        {
            // One command removes a limited number of committed events.
        }
    }

    /// <summary>True when the subscription needs no renewal.</summary>
    public async Task<bool> IsAtRestAsync(Subscriber subscriber)
    {
        var query = Begin(JournalRequest.IsSubscriptionAtRest);
        subscriber.Write(query);
        return await QueryAsync(query).ConfigureAwait(false) is { Span: [1] };
    }

    /// <summary>As <see cref="ReadAllAsync"/>, with the marks of erasures, and the deleted events that are kept for a subscriber.</summary>
    public async Task<SlicePage> ReadSliceAsync(Subscriber subscriber, string tag, long after, long to)
    {
        if (subscriber.Generation > 0)
        {
            var query = Begin(JournalRequest.ReadSlice);
            subscriber.Write(query);
            query.Text(tag);
            query.Int64(after);
            query.Int64(to);
            query.Bool(true);       // with the marks of erasures
            return ReadSlicePage(await QueryAsync(query).ConfigureAwait(false));
        }

        var (events, last, seen) = await ReadAllAsync(tag, after, to, subscriber.Slice, withErasures: true).ConfigureAwait(false);
        return new SlicePage(events, last, seen, MissesEvents: false);
    }

    /// <summary>Removes the kept events whose time is up. Returns the time until the next one is due, but at most the limit.</summary>
    /// <param name="onErasures">Gets <see cref="JournalUpkeep.OldestErasure"/>.</param>
    public async Task<TimeSpan> ExpireKeptEventsAsync(TimeSpan limit, Action<long?>? onErasures = null)
    {
        UntracedWork.Begin();
        var upkeep = await ReadUpkeepAsync().ConfigureAwait(false);
        onErasures?.Invoke(upkeep.OldestErasure);
        var milliseconds = upkeep.HasKeptEvents ? 0 : long.MaxValue;
        while (milliseconds == 0)
            milliseconds = new ByteReader(await SubmitAsync(Begin(JournalRequest.ExpireKeptEvents)).ConfigureAwait(false)).Int64();
        return TimeSpan.FromMilliseconds(Math.Min(milliseconds, limit.TotalMilliseconds));
    }

    public async Task<JournalUpkeep> ReadUpkeepAsync() => JournalUpkeep.Decode(
        await TryQueryAsync(Begin(JournalRequest.ReadUpkeep)).ConfigureAwait(false)
        ?? await QueryAsync(Begin(JournalRequest.HasKeptEvents)).ConfigureAwait(false));

    private static SlicePage ReadSlicePage(ReadOnlyMemory<byte> answer)
    {
        var page = new ByteReader(answer);
        var (missesEvents, last, seen, events) = (page.Bool(), page.Int64(), page.Int64(), new List<StoredEvent>());
        while (page.Remaining > 0)
            events.Add(ReadEvent(page.Text(), ref page));
        return new SlicePage(events, last, seen, missesEvents);
    }

    /// <returns>Null from a replica of the last release that does not know the query.</returns>
    public async Task<ReadOnlyMemory<byte>?> TryQueryAsync(ByteWriter query)
    {
        try
        {
            return await QueryAsync(query).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (JournalMachine.UnknownQuery.Matches(e.Message))
        {
            return null;
        }
    }
}
