using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Applies one step of the deletion of an id's events.</summary>
internal static class EventDeletions
{
    /// <summary>Deletes the events up to a number. Returns true when there are more to remove, so that the client asks again.</summary>
    public static bool Apply(ApplyContext context, ReadOnlyMemory<byte> id, long to)
    {
        var state = context.State;
        if (IdRecord.Of(state, id.Span) is not { } record)
            return false;
        record = record with { Deleted = Math.Max(record.Deleted, Math.Min(to, record.Highest)) };
        var subscriptions = new Subscriptions(context);
        var removed = subscriptions.KeepInPlace
            ? WithRanges(state, id, record, subscriptions)
            : WithCopies(state, id, record, subscriptions);
        subscriptions.Save();
        if (removed == record.Highest)
            HistoryChanges.OnAllEventsDeleted(context, id.Span);
        (record with { Removed = removed }).Save(state, id.Span);
        return removed < record.Deleted || JournalMachine.RemoveForgottenParts(context);
    }

    /// <summary>Leaves the events that subscriptions need in their rows, and removes the others.</summary>
    /// <returns>The last number that it has passed.</returns>
    private static long WithRanges(IStateSpace state, ReadOnlyMemory<byte> id, IdRecord record, Subscriptions subscriptions)
    {
        var remover = new EventRemover(state, id);
        var kept = new List<DeletedEvent>();
        var lastNeeded = new Dictionary<Subscription, long>();
        var number = record.Removed;
        for (var steps = 0L; number < record.Deleted && steps < JournalMachine.MaxSteps; steps++)
        {
            number++;
            if (remover.Read(number) is not { } deleted)
                continue;
            steps += deleted.Bytes / DeletedEvent.BytesPerStep;
            var holders = subscriptions.OnDeleted(id.Span, deleted);
            foreach (var holder in holders)
                lastNeeded[holder] = deleted.Place;
            if (holders.Count > 0)
                kept.Add(deleted);
            else
                remover.Remove(deleted);
        }

        remover.Save();
        if (kept.Count > 0)
            subscriptions.KeepRange(id, kept, lastNeeded);
        return number;
    }

    /// <summary>Below the sixth level: removes all events, and copies each one for each subscription that needs it.</summary>
    /// <returns>The last number that it has passed.</returns>
    private static long WithCopies(IStateSpace state, ReadOnlyMemory<byte> id, IdRecord record, Subscriptions subscriptions)
    {
        var (rows, blocksFrom, removals) = (new EventRows(state, id), EventLists.BlocksFrom(state), new Removals());
        var number = record.Removed;
        for (var last = number + Math.Min(JournalMachine.MaxSteps, record.Deleted - number); number < last;)
        {
            if (subscriptions.HasCopiedEnough && number % EventRows.RunEvents == 0)
                break;
            number++;
            if (rows.Get(number) is not { IsEmpty: false } bytes)
                continue;
            var reader = new ByteReader(bytes);
            var deleted = new DeletedEvent(number, reader.Int64(), EventRecord.Read(ref reader), bytes);
            rows.Remove(state, number, last);
            if (SkipMarks.IsSkipped(bytes))
                SkipMarks.Count(state, id.Span, -1);
            EventLists.Remove(state, deleted.Place, deleted.Record.Tags, isInBlock: deleted.Place >= blocksFrom, removals);
            subscriptions.KeepCopies(id, deleted);
        }

        if (state.Level >= JournalMachine.SecondLevel)
            removals.Save(state);
        return number;
    }
}
