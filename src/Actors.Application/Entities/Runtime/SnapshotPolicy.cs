using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.EntityRuntime;

/// <summary>Decides when a commit of one entity carries a snapshot, and makes it.</summary>
/// <param name="replays">Null in production.</param>
internal sealed class SnapshotPolicy(EntityHost host, HostedState state, ReplayCheck? replays)
{
    private const int LeastEvents = 100;

    /// <summary>A large state is stored less often: after one event for so many of its bytes.</summary>
    private const int BytesPerEvent = 500;

    /// <summary>After so long a replay, the snapshot does not wait for the next write.</summary>
    private const int LongReplay = 1_000;

    private long _events;
    private long _interval;
    private long _shape;
    private bool _hasRecovered;
    private bool _needsSnapshot;

    public bool IsOverdue { get; set; }

    /// <summary>True when no further event may be stored without a snapshot.</summary>
    public bool IsNeeded => _needsSnapshot;

    public void OnRecovered(EntityRecovery recovery, EntityStart start)
    {
        var content = start.Snapshot?.Content ?? default;
        _events = recovery.Replayed;
        _interval = recovery.IsConverted || recovery.HasOutdatedSnapshot ? 0 : IntervalFor((long)content.Parts * Uploads.PartBytes);
        _needsSnapshot = recovery.NeedsSnapshot;
        _shape = recovery.NextShape;

        // A refused commit causes another replay, so only the first one asks for a commit.
        IsOverdue = !_hasRecovered && (recovery.HasOutdatedSnapshot || _events >= Math.Max(LongReplay, _interval));
        _hasRecovered = true;
    }

    /// <summary>Usually null.</summary>
    /// <param name="last">The number of the last event in the state.</param>
    public async ValueTask<EntitySnapshot?> OnCommitAsync(DurableEntity entity, EntityJournal journal, int events, long last)
    {
        _events += events;
        if (_events < _interval)
            return null;
        var (bytes, loss) = Encode(entity);
        _events = 0;
        _interval = IntervalFor(bytes.Length);
        IsOverdue = false;
        if (loss is not null && _needsSnapshot)
            throw new OperationFailedException(Outcome.Failed, $"its events were deleted, so it needs a snapshot, and {loss}");
        if (loss is not null)
        {
            state.WarnOnce($"gets no snapshot, so its start replays more events: {loss}");
            return null;
        }

        HashTables.Compact(entity.Value, EntityClass.Of(entity.GetType()).Fields);
        _needsSnapshot = false;
        replays?.Begin(fresh => fresh.Value = host.Stored.Decode(bytes), bytes.Length);
        InvariantViolation.Require(!bytes.IsEmpty, $"the snapshot after event {last} has no bytes");
        var content = await journal.Events.StoreAsync(bytes).ConfigureAwait(false);
        return new EntitySnapshot(last, entity.StateVersion, _shape, content);
    }

    /// <summary>A draft has no snapshot, so a commit of its own follows.</summary>
    public void OnDraftStored(int events)
    {
        _events += events;
        IsOverdue |= _events >= _interval;
    }

    private static long IntervalFor(long bytes) => Math.Max(LeastEvents, bytes / BytesPerEvent);

    // The events have all of the state, so the request need not fail.
    private (ReadOnlyMemory<byte> Bytes, string? Loss) Encode(DurableEntity entity)
    {
        try
        {
            var bytes = host.Stored.Encode(entity.Value);
            var loss = entity.FieldChangedByApply is { } field
                ? $"Apply changes its field {field}, or that is too large to check: move it into the state, or mark it with [Derived]"
                : host.Json.FindLoss(entity.Value, host.Stored.Decode(bytes));
            return (bytes, loss);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return (default, e.Message);
        }
    }
}
