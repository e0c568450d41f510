using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace Actors.EntityRuntime;

/// <summary>Gives a fresh object its state from a snapshot and the later events. It never uses a part of a history as the whole.</summary>
/// <param name="id">The persistence id.</param>
internal sealed class EntityRecovery(EntityHost host, HostedState state, JournalClient journal, string id, EntityStart start)
{
    /// <summary>An object that has never had a state. After the run, it is the recovered one.</summary>
    public required DurableEntity Entity { get; set; }

    /// <summary>Gives another such object, when a replay turns out to be incomplete.</summary>
    public required Func<DurableEntity> Renew { get; init; }

    /// <summary>Null in production.</summary>
    public required ReplayCheck? Replays { get; init; }

    /// <summary>The number of the last event in the state. An ordinary actor's snapshot may be ahead of its events.</summary>
    public long LastEvent { get; private set; } = start.Highest;

    public long Replayed { get; private set; }

    /// <summary>True when the next commit should store a snapshot, so that the next recovery need not convert.</summary>
    public bool IsConverted { get; private set; }

    /// <summary>True when all events were deleted. After a further one, only a snapshot shows that the entity has begun anew.</summary>
    public bool NeedsSnapshot { get; private set; }

    /// <summary>True when other code has made the snapshot, or it has other members, so that the events have taken its place.</summary>
    public bool HasOutdatedSnapshot { get; private set; }

    /// <summary>False when events are missing, so that only a snapshot has the state.</summary>
    public bool CanReplay => HasAllNumbers && !IsConverted;

    /// <summary>The hash for the next snapshots. One that stands for deleted events is always kept, so it has no fingerprint.</summary>
    public long NextShape => HasAllNumbers ? state.ShapeAndCode : state.Shape.Hash;

    private bool HasAllNumbers
    {
        get
        {
            var hasSnapshotWithoutEvents = start.OrdinarySnapshot == 0 || start.OrdinarySnapshot > start.Highest;
            return start.Deleted <= start.Erasure && !hasSnapshotWithoutEvents;
        }
    }

    private EntitySnapshot? Automatic => start.Snapshot?.Number >= start.Deleted ? start.Snapshot : null;

    private StateType StateType => EntityClass.Of(Entity.GetType()).State;

    public async Task RunAsync()
    {
        var usesSnapshot = await TryUseSnapshotAsync().ConfigureAwait(false);
        HasOutdatedSnapshot = !usesSnapshot && Automatic is not null && CanReplay;
        IsConverted = !usesSnapshot && !await TryReplayAllAsync().ConfigureAwait(false);
        if (!CanReplay)
            host.NoteCannotReplay(StateType);
        if (!IsConverted)
            return;
        Replays?.Begin(restore: null);
        await ReplayAsync(await ConvertAsync().ConfigureAwait(false)).ConfigureAwait(false);
    }

    private async Task<bool> TryUseSnapshotAsync()
    {
        if (Automatic is not { } snapshot || snapshot.Version != Entity.StateVersion)
            return false;
        var isCurrent = CanReplay ? snapshot.Shape == state.ShapeAndCode : state.Shape.HasMembersOf(snapshot.Shape);
        if (!isCurrent)
            return false;
        var bytes = await ReadAsync(snapshot).ConfigureAwait(false);
        if (Decode(bytes) is not { } value || !StateType.Holds(value.GetType()))
            return false;
        Entity.Value = value;
        Replays?.Begin(fresh => fresh.Value = host.Stored.Decode(bytes), bytes.Length);
        await ReplayAsync(snapshot.Number).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> TryReplayAllAsync()
    {
        if (!CanReplay)
            return false;
        Entity.Reset();
        Replays?.Begin(fresh => fresh.Reset());
        await ReplayAsync(after: start.Erasure).ConfigureAwait(false);

        // Other journals leave a gap for a rejected event. Without a snapshot, no actor has ever had more than these.
        if (start.Erasure + Replayed + start.Skipped == start.Highest || start.OrdinarySnapshot < 0)
            return true;
        Entity = Renew();
        return false;
    }

    /// <summary>Returns the number of the last event in the converted state.</summary>
    private async Task<long> ConvertAsync()
    {
        if (Automatic is { } own && await TryConvertAsync(own).ConfigureAwait(false))
            return own.Number;

        var ordinary = await ReadOrdinaryAsync().ConfigureAwait(false);
        if (ordinary?.Metadata.SequenceNr >= start.Deleted)
        {
            Entity.Convert(ordinary.Snapshot, version: 0);
            return ordinary.Metadata.SequenceNr;
        }

        if (start.Snapshot is null && host.IgnoredSnapshots is { } ignored)
            await ignored.RequireWholeHistoryAsync(journal, id).ConfigureAwait(false);
        var isErased = start.Deleted == start.Highest && start.Snapshot is null && ordinary is null;
        NeedsSnapshot = isErased;
        if (isErased)
            Entity.Reset();
        else
            Entity.Convert(snapshot: null, version: 0);
        return start.Deleted;
    }

    private async Task<bool> TryConvertAsync(EntitySnapshot snapshot)
    {
        var bytes = await ReadAsync(snapshot).ConfigureAwait(false);
        if (Decode(bytes) is not { } stored)
            return false;
        var old = host.Upgrades.ToReadable(stored, StateType.Cases);
        if (snapshot.Version != Entity.StateVersion || !StateType.Holds(old.GetType()))
        {
            Entity.Convert(old, snapshot.Version);
            return true;
        }

        var mayHaveSameMembers = snapshot.Shape == state.Shape.LegacyHash && IsWrittenAs(old, bytes);
        if (!mayHaveSameMembers && !state.Shape.HasMembersOf(snapshot.Shape))
        {
            state.WarnOnce($"cannot replay its deleted events, so it uses a snapshot with other members than {StateType.Type.Name} has "
                + "now, or from before an upgrade: keep their names in the JSON, and fill new ones in ConvertSnapshot "
                + "under a higher Version");
        }

        Entity.Value = old;
        return true;
    }

    private async Task ReplayAsync(long after)
    {
        LastEvent = Math.Max(start.Highest, after);
        var previous = after;
        await foreach (var stored in journal.ReplayAsync(id, after + 1, start.Highest, long.MaxValue).ConfigureAwait(false))
        {
            InvariantViolation.Require(
                stored.Number > previous && stored.Number <= start.Highest,
                $"'{id}' replays event {stored.Number} after {previous}, and its highest is {start.Highest}");
            previous = stored.Number;
            var content = await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false)
                ?? throw JournalClient.DeletedDuringRecovery(id, stored.Number);
            foreach (var change in host.DecodeEvent(stored, content))
                Apply(change, stored.Number);
            Replays?.Add(() => host.DecodeEvent(stored, content), content.Length);
            Replayed++;
        }
    }

    private void Apply(object change, long number)
    {
        try
        {
            Entity.Replay(change);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new InvalidOperationException(
                $"its Apply threw {e.GetType().Name} for {change.GetType().Name}, event {number} of '{id}': {e.Message}", e);
        }
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(EntitySnapshot snapshot) =>
        await journal.FindBytesAsync(snapshot.Content).ConfigureAwait(false)
        ?? throw new OperationFailedException(Outcome.Unavailable, $"the snapshot of '{id}' was replaced during the recovery");

    /// <summary>Null when the snapshot cannot be read.</summary>
    private object? Decode(ReadOnlyMemory<byte> snapshot)
    {
        try
        {
            return host.Stored.Decode(snapshot);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or OperationFailedException))
        {
            host.Log.Warning("the snapshot of '{0}' cannot be read: {1}", id, e.Message);
            return null;
        }
    }

    private bool IsWrittenAs(object value, ReadOnlyMemory<byte> snapshot)
    {
        try
        {
            return host.Stored.Encode(value).Span.SequenceEqual(snapshot.Span);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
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
