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

    private PurgeStatus PurgeStatus => new(_erasure.Purged, _erasure.Failure, HasData: true, _history.Aside);

    // A full disk takes too few writes for RocksDB to free the space of a small deletion by itself.
    private bool IsWorthReclaiming => _erasure.HasLargeDeletion(() => _store.StateBytes)
        || (_store.Space >= SpaceLevel.Full && _erasure.DeletedBytes > _environment.Volume!.Space?.Reserve / 256);

    private void EraseWhenDue()
    {
        if (_erasure.OwesPurge && !Timers.IsTimerActive(PurgeTick.Instance))
            Timers.StartSingleTimer(PurgeTick.Instance, PurgeTick.Instance, PurgeInterval);
        if (!Timers.IsTimerActive(nameof(DeletionTick)) && IsWorthReclaiming)
            Timers.StartSingleTimer(nameof(DeletionTick), new DeletionTick(_applier.FlushedIndex), LargeDeletions.Interval);
    }

    // The log is cut where it was an interval ago, so that followers that keep up still get entries.
    private void OnDeletionTick(DeletionTick m)
    {
        if (_erasure.IsReclaimDue())
        {
            var writes = DropHistory(Math.Min(m.Index, MayCutUpTo));
            _erasure.BeginReclaim(writes);
            _writer.Tell(new StoreWrite(writes, true, Self, new HistoryDropped(Purge: 0)));
        }

        EraseWhenDue();
    }

    private void OnPurgeTick()
    {
        var purge = _applier.Purge.Index;
        _store.Flush();
        var mayWait = HeldByFollowers < purge && _erasure.TryWaitForFollowers();
        var isFetching = _transfer.IsFetching;
        if (MayCutUpTo >= purge && !isFetching && !mayWait)
        {
            var writes = DropHistory(purge);
            _transfer.ClearSpare(writes);
            _writer.Tell(new StoreWrite(writes, true, Self, new HistoryDropped(purge)));
            _erasure.BeginPurge();
        }

        EraseWhenDue();
    }

    /// <summary>Cuts the log up to <paramref name="index"/>, and returns the writes that remove the stored changes for watches.</summary>
    private WriteSet DropHistory(long index)
    {
        _log.CutAll(index);
        _store.Save();
        var writes = new WriteSet();
        _applier.Events.ForgetStored(writes, _store.Keys.Events);
        return writes;
    }

    private void OnHistoryDropped(HistoryDropped m)
    {
        var self = Self;
        if (m.Purge == 0)
            _environment.Reclaimer?.Reclaim(_store.Keys.Begin, _store.Keys.End);
        else if (_environment.Reclaimer is { } reclaimer && !_settings.IsLossy)
            reclaimer.Erase(failure => self.Tell(new Erased(m.Purge, failure), ActorRefs.NoSender));
        else
            OnErased(new Erased(m.Purge, ""));
    }

    private void OnErased(Erased m)
    {
        if (m.Purge != _applier.Purge.Index)
            return;     // the later purge covers this one
        _erasure.Failure = m.Failure;
        if (m.Failure.Length > 0)
        {
            _logger.Warning("[{0}] the purge has failed on {1}: {2}", _settings.Id, _environment.Node, m.Failure);
            return;
        }

        _applier.Events.Forget(_applier.Purge.Revision);
        var writes = new WriteSet();
        _erasure.EndPurge(writes);
        _writer.Tell(new StoreWrite(writes, false, ActorRefs.Nobody, m));
    }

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
