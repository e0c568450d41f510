using Actors.Replication;

namespace Actors.Persistence.EntityStore;

/// <summary>Keeps the rows of an entity right when an operator or an ordinary actor changes its history.</summary>
internal static class HistoryChanges
{
    /// <summary>An event is skipped, or no longer. The new version makes a running entity replay before its next write.</summary>
    public static void OnMarked(ApplyContext context, ReadOnlySpan<byte> id)
    {
        if (Fence(context, id) is { } space && IdRecord.Of(context.State, id)?.Deleted <= Erasures.LastIn(space))
            EntitySnapshot.Remove(space);
    }

    public static void OnSnapshotsDeleted(ApplyContext context, ReadOnlySpan<byte> id, SnapshotRange range)
    {
        if (Fence(context, id) is { } space && range.MinNumber == 0 && EntitySnapshot.In(space)?.Number <= range.MaxNumber)
            EntitySnapshot.Remove(space);
    }

    /// <summary>Replies may quote the deleted events.</summary>
    public static void OnAllEventsDeleted(ApplyContext context, ReadOnlySpan<byte> id)
    {
        if (Fence(context, id) is { } space)
            Receipts.Erase(space);
    }

    /// <summary>Null for an id without a commit of an entity.</summary>
    private static EntitySpace? Fence(ApplyContext context, ReadOnlySpan<byte> id)
    {
        var space = EntitySpace.Of(context, id);
        if (context.State.Level < JournalMachine.EighthLevel || EntityHead.In(space) is not { Version: > 0 } head)
            return null;
        head.Advance(space);
        return space;
    }
}
