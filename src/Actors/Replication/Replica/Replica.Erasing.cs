using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Removes deleted data from the files of this node, after a large deletion and after a purge.</summary>
/// <remarks>
/// The log and the stored history for watches still have the deleted values. So the replica drops both first. Then the store writes its
/// files again.
/// </remarks>
internal abstract partial class Replica
{
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A purge waits so many intervals for a follower that lacks entries. Then that follower needs the state.</summary>
    private const int WaitsForFollowers = 20;

    private readonly LargeDeletions _deletions = new();
    private ErasureRecord _erasure;
    private long _deletedCounted;       // the part of the applier's count that the record has
    private long _purgeBegun;           // the index of the last purge that this run has passed to the store
    private int _purgeWaits;
    private string _purgeFailure = "";

    private long StateBytes => _environment.Store.EstimateBytes(Table.State, StateKeys.Of([]), StateKeys.End);

    private StateKeys StateKeys => _keys.State(_log.Base.Generation);

    private PurgeStatus PurgeStatus =>
        new(_erasure.Purged == _applier.Purge.Index ? _erasure.Purged : 0, _purgeFailure, HasData: true, _history.Aside);

    private void LoadErasure()
    {
        _erasure = ErasureRecord.Decode(_environment.Store.Get(Table.Meta, _keys.Erasure));
        _purgeBegun = _erasure.Purged;
    }

    /// <summary>Adds the latest deletions to the write that stores them, so that a restart does not forget their size.</summary>
    private void CountDeletions(WriteSet writes)
    {
        if (_applier.DeletedBytes == _deletedCounted || _environment.Reclaimer is null || _settings.IsLossy)
            return;
        Store(writes, _erasure with { DeletedBytes = _erasure.DeletedBytes + _applier.DeletedBytes - _deletedCounted });
        _deletedCounted = _applier.DeletedBytes;
    }

    private void EraseWhenDue()
    {
        if (_purgeBegun != _applier.Purge.Index && !Timers.IsTimerActive(PurgeTick.Instance))
            Timers.StartSingleTimer(PurgeTick.Instance, PurgeTick.Instance, PurgeInterval);
        if (!Timers.IsTimerActive(nameof(DeletionTick)) && _deletions.AreLarge(_erasure.DeletedBytes, () => StateBytes))
            Timers.StartSingleTimer(nameof(DeletionTick), new DeletionTick(_applier.FlushedIndex), LargeDeletions.Interval);
    }

    // The log is cut where it was an interval ago, so that followers that keep up still get entries.
    private void OnDeletionTick(DeletionTick m)
    {
        if (_deletions.IsDue(_erasure.DeletedBytes))
        {
            var writes = DropHistory(Math.Min(m.Index, MayCutUpTo));
            Store(writes, _erasure with { DeletedBytes = 0 });
            _writer.Tell(new StoreWrite(writes, true, Self, new HistoryDropped(Purge: 0)));
        }

        EraseWhenDue();
    }

    private void OnPurgeTick()
    {
        var purge = _applier.Purge.Index;
        FlushState();
        var mayWait = HeldByFollowers < purge && ++_purgeWaits < WaitsForFollowers;
        if (MayCutUpTo >= purge && _transfers.Fetching is null && !mayWait)
        {
            var writes = DropHistory(purge);
            var unused = _keys.State(OtherGeneration);      // a transfer that broke off may have left rows
            writes.DeleteRange(Table.State, unused.Of([]), unused.End);
            _writer.Tell(new StoreWrite(writes, true, Self, new HistoryDropped(purge)));
            (_purgeBegun, _purgeWaits, _purgeFailure) = (purge, 0, "");
        }

        EraseWhenDue();
    }

    /// <summary>Cuts the log up to <paramref name="index"/>, and returns the writes that remove the stored changes for watches.</summary>
    private WriteSet DropHistory(long index)
    {
        _log.CutAll(index);
        Save();
        var writes = new WriteSet();
        _applier.Events.ForgetStored(writes, _keys.Events);
        return writes;
    }

    private void OnHistoryDropped(HistoryDropped m)
    {
        var self = Self;
        if (m.Purge == 0)
            _environment.Reclaimer?.Reclaim(_keys.Begin, _keys.End);
        else if (_environment.Reclaimer is { } reclaimer && !_settings.IsLossy)
            reclaimer.Erase(failure => self.Tell(new Erased(m.Purge, failure), ActorRefs.NoSender));
        else
            OnErased(new Erased(m.Purge, ""));
    }

    private void OnErased(Erased m)
    {
        if (m.Purge != _applier.Purge.Index)
            return;     // the later purge covers this one
        _purgeFailure = m.Failure;
        if (m.Failure.Length > 0)
        {
            _logger.Warning("[{0}] the purge has failed on {1}: {2}", _settings.Id, _environment.Node, m.Failure);
            return;
        }

        _applier.Events.Forget(_applier.Purge.Revision);
        var writes = new WriteSet();
        Store(writes, _erasure with { Purged = m.Purge });
        _writer.Tell(new StoreWrite(writes, false, ActorRefs.Nobody, m));
    }

    private void Store(WriteSet writes, ErasureRecord record) => writes.Put(Table.Meta, _keys.Erasure, (_erasure = record).Encode());

    /// <param name="Index">The index of the stored state when the interval began.</param>
    private sealed record DeletionTick(long Index) : INoSerializationVerificationNeeded;

    /// <param name="Purge">The index of the purge; 0 after a large deletion.</param>
    private sealed record HistoryDropped(long Purge) : INoSerializationVerificationNeeded;

    private sealed record Erased(long Purge, string Failure) : INoSerializationVerificationNeeded;

    private sealed class PurgeTick : INoSerializationVerificationNeeded
    {
        public static readonly PurgeTick Instance = new();
    }
}
