using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Akka.Event;

namespace Actors.Durable;

/// <summary>Decides when a commit of one entity carries a snapshot, and makes it.</summary>
internal sealed class SnapshotPolicy(EntityHost host, DurableEntity entity)
{
    private const int LeastEvents = 100;

    /// <summary>A large state is stored less often: after one event for so many of its bytes.</summary>
    private const int BytesPerEvent = 500;

    /// <summary>After so long a replay, the snapshot does not wait for the next write.</summary>
    private const int LongReplay = 1_000;

    private long _events;
    private long _interval;
    private bool _hasRecovered;

    public bool IsOverdue { get; set; }

    public void OnRecovered(EntityRecovery recovery, EntityStart start)
    {
        var content = start.Snapshot?.Content ?? default;
        _events = recovery.Replayed;
        _interval = recovery.IsConverted ? 0 : IntervalFor((long)content.Parts * Uploads.PartBytes);

        // A refused commit causes another replay, so only the first one asks for a commit.
        IsOverdue = !_hasRecovered && _events >= Math.Max(LongReplay, _interval);
        _hasRecovered = true;
    }

    /// <summary>Usually null.</summary>
    /// <param name="last">The number of the last event in the state.</param>
    public async ValueTask<EntitySnapshot?> OnCommitAsync(JournalClient journal, int events, long last)
    {
        _events += events;
        if (_events < _interval)
            return null;
        var bytes = Encode();
        _events = 0;
        _interval = IntervalFor(bytes.Length);
        IsOverdue = false;
        if (bytes.IsEmpty)
            return null;
        var content = await journal.StoreAsync(bytes).ConfigureAwait(false);
        return new EntitySnapshot(last, entity.StateVersion, EntityClass.Of(entity.GetType()).State.Shape, content);
    }

    private static long IntervalFor(long bytes) => Math.Max(LeastEvents, bytes / BytesPerEvent);

    // The events have all of the state, so the request need not fail.
    private ReadOnlyMemory<byte> Encode()
    {
        try
        {
            return host.Stored.Encode(entity.Value);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            host.Log.Warning("a {0} gets no snapshot, so its start replays more events: {1}", entity.GetType().Name, e.Message);
            return default;
        }
    }
}
