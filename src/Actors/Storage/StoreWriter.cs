using System.Diagnostics.Metrics;
using Actors.Timing;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Storage;

/// <summary>Asks the <see cref="StoreWriter"/> to write. The sender must not change <paramref name="Writes"/> afterwards.</summary>
/// <param name="Writes">What to write, atomically and after all earlier requests.</param>
/// <param name="Sync">True when the write must be durable before the completion is sent.</param>
/// <param name="ReplyTo">The actor that gets <paramref name="Completion"/> or <see cref="StoreFailed"/>.</param>
/// <param name="Completion">The message to send after the write.</param>
internal sealed record StoreWrite(WriteSet Writes, bool Sync, IActorRef ReplyTo, object Completion) : INoSerializationVerificationNeeded
{
    /// <summary>True when the completion need not wait until the store has inserted the rows.</summary>
    /// <remarks>Early completions keep their order, and so do the others. One kind may pass the other.</remarks>
    public bool CompletesEarly { get; init; }
}

/// <summary>The store has failed. The write may or may not be on disk. No later write will be.</summary>
/// <param name="Reason">One line that says what failed and where.</param>
internal sealed record StoreFailed(string Reason) : INoSerializationVerificationNeeded;

/// <summary>The only actor that writes to a node's store. It does group commit: all requests that arrive during a sync share the next one.</summary>
/// <remarks>
/// It blocks while the disk works. In production the caller gives it a dispatcher with a thread of its own. After a failure it never writes again: a repeated
/// fsync can report success for data that the kernel has already dropped (cockroachdb#37102). When it is stopped, waiting writes are dropped without an answer,
/// as in a crash.
/// </remarks>
internal sealed class StoreWriter : UntypedActor, IWithTimers
{
    /// <summary>A batch of this size is written before the mailbox is empty. That bounds the memory and the time of one sync.</summary>
    public const long MaxBatchBytes = 4 * 1024 * 1024;

    private static readonly Meter Meter = new("Actors");
    private static readonly Histogram<double> SyncDuration = Meter.CreateDurationHistogram(
        "actors.store.sync.duration", "Time of one synced write of the store");
    private static readonly Histogram<int> BatchWrites = Meter.CreateHistogram<int>(
        "actors.store.batch.writes", "{write}", "Requests that shared one write of the store");

    private static readonly TimeSpan ProbeAfter = TimeSpan.FromSeconds(1);

    private readonly IStore _store;
    private readonly IClock _clock;
    private readonly DiskWatch? _watch;
    private readonly SyncTimes _syncs;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly WriteSet _batch = new();           // the writes of all waiting requests, in order
    private readonly List<StoreWrite> _waiting = [];    // requests that are not written yet
    private bool _flushQueued;                          // true while a Flush is in the mailbox
    private StoreFailed? _failure;

    public StoreWriter(IStore store, IClock clock, DiskWatch? watch, SyncTimes? syncs)
    {
        _store = store;
        _clock = clock;
        _watch = watch;
        _syncs = syncs ?? new SyncTimes();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IStore store, IClock clock, DiskWatch? watch = null, SyncTimes? syncs = null) =>
        LocalProps.Create(() => new StoreWriter(store, clock, watch, syncs));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case StoreWrite write when _failure is not null: write.ReplyTo.Tell(_failure); break;
            case StoreWrite write: OnWrite(write); break;
            case Flush: OnFlush(); break;
            case Probe: OnProbe(); break;
            case Probed or StoreFailed: break;
            default: Unhandled(message); break;
        }
    }

    private void OnWrite(StoreWrite write)
    {
        _waiting.Add(write);
        _batch.Append(write.Writes);
        if (_batch.Bytes >= MaxBatchBytes)
            Commit();
        else if (!_flushQueued)
        {
            _flushQueued = true;
            Self.Tell(Flush.Instance);  // comes after all requests that are already in the mailbox
        }
    }

    private void OnFlush()
    {
        _flushQueued = false;
        if (_waiting.Count > 0)
            Commit();
    }

    private void Commit()
    {
        var sync = _waiting.Exists(w => w.Sync);
        var start = _clock.Elapsed;
        var isInserted = false;
        try
        {
            _watch?.WriteBegins(start);
            isInserted = WriteAhead(sync, start);
            _watch?.WriteSucceeds();
            if (sync)
                NoteSync(start, _clock.Elapsed);
            BatchWrites.Record(_waiting.Count);
        }
        catch (Exception e)
        {
            _failure = new StoreFailed(e.Message);
            _log.Error(e, "the store failed and takes no more writes: {0}", e.Message);
        }

        using (Cork.Begin())
        {
            foreach (var write in _waiting)
            {
                if (isInserted || write.CompletesEarly || _failure is not null)
                    write.ReplyTo.Tell(_failure ?? write.Completion);
            }
        }

        _waiting.Clear();
        _batch.Clear();
    }

    private bool WriteAhead(bool sync, TimeSpan now)
    {
        if (_waiting.TrueForAll(write => write.CompletesEarly))
            return _store.WriteAhead(_batch, sync, null);
        _watch?.InsertionBegins(now);
        var isInserted = _store.WriteAhead(_batch, sync, Completer(_waiting.FindAll(write => !write.CompletesEarly), Self));
        if (isInserted)
            _watch?.InsertionEnds();
        return isInserted;
    }

    private Action<Exception?> Completer(List<StoreWrite> writes, IActorRef writer) => failure =>
    {
        _watch?.InsertionEnds();
        using var cork = Cork.Begin();
        foreach (var write in writes)
            write.ReplyTo.Tell(failure is null ? write.Completion : new StoreFailed(failure.Message), writer);
        if (failure is not null)
            writer.Tell(new Probe(), writer);       // it fails too, which the log and the disk watch then show
    };

    private void NoteSync(TimeSpan start, TimeSpan now)
    {
        var wasSlow = _syncs.IsSlow;
        SyncDuration.Record((now - start).TotalSeconds);
        _syncs.Add(now - start, _batch.Bytes, now, _clock is IKnowsLoad { IsStarved: true });
        if (_syncs.IsSlow)
            Timers.StartSingleTimer(nameof(Probe), new Probe(), ProbeAfter);
        if (_syncs.IsSlow && !wasSlow)
            _log.Warning("the disk has become slow: a sync takes {0:0} ms", _syncs.At(now)?.Median.TotalMilliseconds);
        else if (wasSlow && !_syncs.IsSlow)
            _log.Info("the disk is well again");
    }

    // Without writes, a slow disk could never show that it is well again. No such key exists.
    private void OnProbe()
    {
        var writes = new WriteSet();
        writes.Delete(Table.Meta, "sync-probe"u8.ToArray());
        Self.Tell(new StoreWrite(writes, true, Self, new Probed()));
    }

    private sealed record Probe : INoSerializationVerificationNeeded;

    private sealed record Probed : INoSerializationVerificationNeeded;

    private sealed class Flush : INoSerializationVerificationNeeded
    {
        public static readonly Flush Instance = new();
    }
}
