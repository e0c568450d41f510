using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace Actors.Durable;

/// <summary>Gives an entity its state from a snapshot and the later events. It never uses a part of a history as the whole.</summary>
/// <param name="id">The persistence id.</param>
internal sealed class EntityRecovery(EntityHost host, DurableEntity entity, JournalClient journal, string id, EntityStart start)
{
    private readonly StateType _state = EntityClass.Of(entity.GetType()).State;

    /// <summary>The number of the last event in the state. An ordinary actor's snapshot may be ahead of its events.</summary>
    public long LastEvent { get; private set; } = start.Highest;

    public long Replayed { get; private set; }

    /// <summary>True when the next commit must store a snapshot, because the next recovery could not do the same.</summary>
    public bool IsConverted { get; private set; }

    private EntitySnapshot? Automatic => start.Snapshot?.Number >= start.Deleted ? start.Snapshot : null;

    public async Task RunAsync()
    {
        var isCurrent = Automatic?.Version == entity.StateVersion && Automatic.Shape == _state.Shape;
        if (isCurrent && await ReadAsync(Automatic!).ConfigureAwait(false) is { } current && _state.Type.IsInstanceOfType(current))
        {
            entity.Value = current;
            await ReplayAsync(Automatic!.Number).ConfigureAwait(false);
        }
        else if (!await TryReplayAllAsync().ConfigureAwait(false))
        {
            IsConverted = true;
            await ReplayAsync(await ConvertAsync().ConfigureAwait(false)).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryReplayAllAsync()
    {
        var hasSnapshotWithoutEvents = start.OrdinarySnapshot == 0 || start.OrdinarySnapshot > start.Highest;
        if (start.Deleted > 0 || hasSnapshotWithoutEvents)
            return false;
        entity.Reset();
        await ReplayAsync(after: 0).ConfigureAwait(false);

        // Other journals leave a gap for a rejected event. Without a snapshot, no actor has ever had more than these.
        return Replayed + start.Skipped == start.Highest || start.OrdinarySnapshot < 0;
    }

    /// <summary>Returns the number of the last event in the converted state.</summary>
    private async Task<long> ConvertAsync()
    {
        if (Automatic is { } own && await ReadAsync(own).ConfigureAwait(false) is { } old)
        {
            if (own.Version == entity.StateVersion && _state.Type.IsInstanceOfType(old))
                entity.Value = old;
            else
                entity.Convert(old, own.Version);
            return own.Number;
        }

        var ordinary = await ReadOrdinaryAsync().ConfigureAwait(false);
        if (ordinary?.Metadata.SequenceNr >= start.Deleted)
        {
            entity.Convert(ordinary.Snapshot, version: 0);
            return ordinary.Metadata.SequenceNr;
        }

        var isErased = start.Deleted == start.Highest && start.Snapshot is null && ordinary is null;
        if (isErased)
            entity.Reset();
        else
            entity.Convert(snapshot: null, version: 0);
        return start.Deleted;
    }

    private async Task ReplayAsync(long after)
    {
        LastEvent = Math.Max(start.Highest, after);
        await foreach (var stored in journal.ReplayAsync(id, after + 1, start.Highest, long.MaxValue).ConfigureAwait(false))
        {
            var content = await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false)
                ?? throw JournalClient.DeletedDuringRecovery(id, stored.Number);
            try
            {
                foreach (var adapted in host.Events.Decode(stored, content, Offset.NoOffset()))
                    entity.Replay(adapted.Event);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw PayloadCodec.Unreadable($"event {stored.Number} of '{id}'", e);
            }

            Replayed++;
        }
    }

    /// <summary>Null when the snapshot cannot be read.</summary>
    private async Task<object?> ReadAsync(EntitySnapshot snapshot)
    {
        var bytes = await journal.FindBytesAsync(snapshot.Content).ConfigureAwait(false)
            ?? throw new OperationFailedException(Outcome.Unavailable, $"the snapshot of '{id}' was replaced during the recovery");
        try
        {
            return host.Stored.Decode(bytes);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            host.Log.Warning("the snapshot of '{0}' cannot be read: {1}", id, e.Message);
            return null;
        }
    }

    private async Task<SelectedSnapshot?> ReadOrdinaryAsync()
    {
        var store = Akka.Persistence.Persistence.Instance.Apply(host.System).SnapshotStoreFor("");
        var load = new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue);
        var answer = await store.Ask(load, 2 * journal.Patience).ConfigureAwait(false);
        return answer is LoadSnapshotFailed failed ? throw failed.Cause : ((LoadSnapshotResult)answer).Snapshot;
    }
}
