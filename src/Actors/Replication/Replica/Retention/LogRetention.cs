using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Decides every cut of the log's start, which Raft calls log compaction. No cut passes <see cref="MayCutUpTo"/>.</summary>
/// <remarks>
/// The log is cut when it is over its limit, when its entries must not be applied again, when the group is quiet, and when the disk fills.
/// It is also cut after a large deletion and after a purge, because it still has the deleted values.
/// </remarks>
internal sealed class LogRetention
{
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromMilliseconds(250);

    private readonly ReplicaContext _context;
    private readonly GroupSettings _settings;
    private readonly ReplicaStore _store;
    private readonly ReplicatedLog _log;
    private readonly Applier _applier;
    private readonly SnapshotTransfer _transfer;
    private readonly IFollowerProgress _followers;
    private readonly Erasure _erasure;
    private readonly IReclaimer? _reclaimer;        // null when the group has no files
    private long _trimmedUpTo;

    public LogRetention(ReplicaContext context, ReplicaStore store, SnapshotTransfer transfer, IFollowerProgress followers)
    {
        _context = context;
        _settings = context.Settings;
        _store = store;
        _log = store.Log;
        _applier = store.Applier;
        _transfer = transfer;
        _followers = followers;
        _erasure = new Erasure(store.Keys, store.Applier, context.Environment.Node);
        _reclaimer = _settings.IsLossy ? null : context.Environment.Reclaimer;
        if (_reclaimer is not null)
            store.Flushing += _erasure.CountDeletions;
    }

    /// <summary>Every node of the group holds this index. It stays while a node is away, so that the node needs no transfer.</summary>
    public long HeldByAll { get; private set; }

    /// <summary>True while the log has entries that no replica may apply again.</summary>
    public bool OwesCut => _log.Base.Position.Index < _applier.ReplayBarrier;

    public PurgeStatus Purge => new(_erasure.Purged, _erasure.Failure, HasData: true, _store.History.Aside);

    // The state of a lossy group's primary may be ahead of the commit.
    private long CoveredByState => Math.Min(_applier.FlushedIndex, _store.CommitIndex);

    private long MayCutUpTo => Math.Min(CoveredByState, Math.Min(_followers.KeptFrom, _transfer.KeptFrom));

    private bool HasBegun => !_store.Records.Genesis.IsEmpty;

    private long QuietLogBytes => Math.Min(_settings.QuietLogBytes, _store.Memory.ShardLog / 16);

    private ITimerScheduler Timers => _context.Timers;

    public void Load() => _erasure.Load(_context.Environment.Store);

    public void NoteHeldByAll(long index) => HeldByAll = Math.Max(HeldByAll, index);

    public void Receive(Message message)
    {
        switch (message)
        {
            case TrimTick m: OnTrimTick(m); break;
            case LogShortened: _reclaimer?.ReclaimLogs(); break;
            case DeletionTick m: OnDeletionTick(m); break;
            case HistoryDropped { Purge: 0 }: _reclaimer?.Reclaim(_store.Keys.Begin, _store.Keys.End); break;
            case PurgeTick when _erasure.OwesPurge: OnPurgeTick(); break;
            case HistoryDropped m: EraseFromFiles(m.Purge); break;
            case Erased m: OnErased(m); break;
        }
    }

    // ---- The limit of the log, and entries that must not be applied again ----

    public void OnRecovered()
    {
        if (OwesCut)
            Cut();
        ScheduleErasure();
        ScheduleTrim();
    }

    /// <summary>The stored state covers more of the log. The cut goes to the disk before the next flush.</summary>
    public void OnFlushed()
    {
        Cut();
        ScheduleErasure();
        _store.ContinueFlushes();
        if (OwesCut)
            _store.ScheduleFlush();
    }

    // A transfer may delay a cut. A quiet group has no later flush that would make up for it.
    public void RetryOwedCut()
    {
        if (!OwesCut)
            return;
        Cut();
        _store.ScheduleFlush();
    }

    private void Cut()
    {
        if (!HasBegun)
            return;
        if (OwesCut)
            _log.CutAll(Math.Min(_applier.ReplayBarrier, MayCutUpTo));
        _log.Cut(MayCutUpTo);
        _store.Save();
        ScheduleTrim();
    }

    // ---- A quiet group. Each replica has its own timer, which wakes no idle group. The stored changes for watches stay. ----

    private void ScheduleTrim()
    {
        var isWorthTrimming = !_settings.IsLossy && _log.MayExceed(2 * QuietLogBytes);
        if (isWorthTrimming && !Timers.IsTimerActive(nameof(TrimTick)))
            Timers.StartSingleTimer(nameof(TrimTick), new TrimTick(_log.AppendedBytes), _settings.QuietLogInterval);
    }

    private void OnTrimTick(TrimTick m)
    {
        NoteHeldByAll(_followers.HeldByAllNodes);
        var isQuiet = _log.AppendedBytes - m.AppendedBytes < _settings.QuietLogBytes;
        var upTo = Math.Min(Math.Min(HeldByAll, _followers.HeldByFollowers), MayCutUpTo);
        if (isQuiet && HasBegun && upTo > _trimmedUpTo)
        {
            _trimmedUpTo = upTo;
            _log.CutAllBut(QuietLogBytes, upTo);
            _store.Save();
        }

        ScheduleTrim();
    }

    // ---- A disk that fills ----

    public void OnSpaceChanged(SpaceChanged m)
    {
        ScheduleErasure();
        var isFilling = m.Before < SpaceLevel.Full && _context.Environment.Volume!.Level > m.Before;
        if (!isFilling || _settings.IsLossy || !HasBegun)
            return;

        // A follower that lost its entries would need the whole state, and its volume may be as full as this one.
        var upTo = Math.Min(_followers.HeldByLiveFollowers, MayCutUpTo);
        var writes = _log.Bytes > _log.BytesLimit ? DropHistory(upTo) : new WriteSet();
        _store.WriteDurably(writes, new LogShortened());
    }

    // ---- Deleted data. The log and the history for watches drop it first. Then the store writes its files again. ----

    private void ScheduleErasure()
    {
        if (_erasure.OwesPurge && !Timers.IsTimerActive(nameof(PurgeTick)))
            Timers.StartSingleTimer(nameof(PurgeTick), new PurgeTick(), PurgeInterval);
        if (!Timers.IsTimerActive(nameof(DeletionTick)) && IsWorthReclaiming())
            Timers.StartSingleTimer(nameof(DeletionTick), new DeletionTick(_applier.FlushedIndex), LargeDeletions.Interval);
    }

    private bool IsWorthReclaiming()
    {
        if (_erasure.HasLargeDeletion(() => _store.StateBytes))
            return true;

        // A full disk takes too few writes for RocksDB to free the space of a small deletion by itself.
        return _store.Space >= SpaceLevel.Full && _erasure.DeletedBytes > _context.Environment.Volume!.Space?.Reserve / 256;
    }

    // The log is cut where it was an interval ago, so that followers that keep up still get entries.
    private void OnDeletionTick(DeletionTick m)
    {
        if (_erasure.IsReclaimDue())
        {
            var writes = DropHistory(Math.Min(m.Index, MayCutUpTo));
            _erasure.BeginReclaim(writes);
            _store.WriteDurably(writes, new HistoryDropped(Purge: 0));
        }

        ScheduleErasure();
    }

    private void OnPurgeTick()
    {
        var purge = _applier.Purge.Index;
        _store.Flush();
        var waitsForFollowers = _followers.HeldByFollowers < purge && _erasure.TryWaitForFollowers();
        var mayCut = MayCutUpTo >= purge && !_transfer.IsFetching;
        if (mayCut && !waitsForFollowers)
        {
            var writes = DropHistory(purge);
            _transfer.ClearSpare(writes);
            _store.WriteDurably(writes, new HistoryDropped(purge));
            _erasure.BeginPurge();
        }

        ScheduleErasure();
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

    private void EraseFromFiles(long purge)
    {
        if (_reclaimer is null)
            OnErased(new Erased(purge, ""));
        else if (_applier.PurgeTurn is null)
            _reclaimer.Erase(Report);
        else
            _reclaimer.EraseIfRoom(Report);

        void Report(string failure) => _context.Self.Tell(new Erased(purge, failure), ActorRefs.NoSender);
    }

    private void OnErased(Erased m)
    {
        if (m.Purge != _applier.Purge.Index)
            return;     // the later purge covers this one
        _erasure.Failure = m.Failure;
        if (m.Failure.Length > 0)
        {
            _context.Logger.Warning("[{0}] the purge has failed on {1}: {2}", _settings.Id, _context.Environment.Node, m.Failure);
            return;
        }

        _applier.Events.Forget(_applier.Purge.Revision);
        var writes = new WriteSet();
        _erasure.EndPurge(writes);
        _store.Write(writes);
    }

    /// <summary>A timer or a completed write of this part.</summary>
    public abstract record Message : INoSerializationVerificationNeeded;

    /// <param name="AppendedBytes">The log's count when the interval began.</param>
    private sealed record TrimTick(long AppendedBytes) : Message;

    private sealed record LogShortened : Message;

    /// <param name="Index">The index of the stored state when the interval began.</param>
    private sealed record DeletionTick(long Index) : Message;

    private sealed record PurgeTick : Message;

    /// <param name="Purge">The index of the purge; 0 after a large deletion.</param>
    private sealed record HistoryDropped(long Purge) : Message;

    private sealed record Erased(long Purge, string Failure) : Message;
}
