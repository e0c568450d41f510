using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>The log, the records and the state of one replica, and their way to the disk.</summary>
/// <remarks>
/// A save syncs the log and the records, and the protocol waits for it. A flush writes the applied state later and without a sync,
/// because the log can rebuild the state.
/// </remarks>
internal sealed class ReplicaStore
{
    /// <summary>A batch of state shares a sync with entries. At this size, it hardly delays them.</summary>
    private const int SmallBatchBytes = 256 << 10;

    /// <summary>The notes may always take so much, unless the log may take less.</summary>
    private const int SmallNotesBytes = 4 << 20;

    private readonly ReplicaContext _context;
    private readonly ReplicationEnvironment _environment;
    private readonly GroupSettings _settings;
    private readonly IActorRef _writer;
    private readonly ICommitState _protocol;
    private readonly bool _ignoresSpace;

    public ReplicaStore(ReplicaContext context, IActorRef writer, IStateMachine machine, CallMonitor calls, ICommitState protocol)
    {
        _context = context;
        _environment = context.Environment;
        _settings = context.Settings;
        _writer = writer;
        _protocol = protocol;
        _ignoresSpace = SpaceRule.IsExempt(_settings);
        Keys = new GroupKeys(_settings.Id, _settings.IsLossy);
        Records = new ReplicaRecords(Keys);
        History = new LossHistory(Keys, () => protocol.LossesInLog);
        Log = new ReplicatedLog(_environment.Store, Keys, _settings.LogCacheBytes, _settings.LogLimitBytes);
        var state = new StateSpace(_environment.Store, StateKeys) { Calls = calls };
        Applier = new Applier(machine, state, _settings.EventsKept, _environment.LevelKnown, calls)
        {
            Group = _settings.Id,
            FirstRevision = _settings.FirstRevision,
            WhyClosed = () => _environment.Root?.WhyClosed(_settings.Id),
        };
        Notes = new StoredNotes(Keys.Notes, Applier);
        LimitBuffers(_environment.MemoryShare);
    }

    /// <summary>Comes before the work of a flush, which may take long.</summary>
    public event Action? FlushBegins;

    /// <summary>Lets a handler add rows to the write of a flush.</summary>
    public event Action<WriteSet>? Flushing;

    public GroupKeys Keys { get; }

    public ReplicatedLog Log { get; }

    public ReplicaRecords Records { get; }

    public LossHistory History { get; }

    public Applier Applier { get; }

    public StoredNotes Notes { get; }

    public Saves Saves { get; } = new();

    /// <summary>This replica's share of the node's memory.</summary>
    public GroupMemory Memory { get; private set; } = GroupMemory.Unlimited;

    /// <summary>True after <see cref="EndRun"/>. The replica promises and writes nothing more.</summary>
    public bool IsEnding { get; private set; }

    /// <summary>The highest epoch that this replica has seen.</summary>
    public Epoch Epoch => Records.Promise.Epoch;

    /// <inheritdoc cref="ICommitState.CommitIndex"/>
    public long CommitIndex => _protocol.CommitIndex;

    /// <summary>The keys of the generation of the state that is in use.</summary>
    public StateKeys StateKeys => Keys.State(Log.Base.Generation);

    public long StateBytes => BytesOf(StateKeys);

    public SpaceLevel Space => _ignoresSpace ? SpaceLevel.Ample : _environment.Volume?.Level ?? SpaceLevel.Ample;

    public bool PromiseIsDurable => Records.PromiseIsDurable(Saves.Durable);

    /// <summary>True when all changes of the log and the records are durable.</summary>
    public bool AllIsSaved => !HasUnsaved && Saves.AreDurable;

    /// <summary>True when new entries are acknowledged only after the last batch is inserted, so that clients wait.</summary>
    public bool IsStateBehind => Applier.ChangedBytes > LargestBatch;

    private bool HasUnsaved => Records.HasChanges || Log.HasWrites || History.HasChanges;

    // One batch of changes gathers while the one before it is written.
    private long LargestBatch => Math.Min(GroupSettings.StateFlushBytes, Memory.Changes / 2);

    // A batch has each key once. So it may grow while that saves much work.
    private bool IsBatchFull => Applier.ChangedBytes > Math.Min(LargestBatch, SmallBatchBytes + (4 * Applier.OverwrittenBytes));

    /// <summary>Reads the state and the records of earlier runs. Returns the commit index that was saved with them.</summary>
    public long Load()
    {
        History.Load(_environment.Store);
        Applier.Load();
        NoteLevel(Applier.Level);
        Applier.Events.Load(_environment.Store, Keys.Events, Applier.Revision);
        Notes.Load(_environment.Store);
        return Records.Load(_environment.Store);
    }

    public long BytesOf(StateKeys generation) => _environment.Store.EstimateBytes(Table.State, generation.Of([]), generation.End);

    /// <summary>Keeps older programs from opening the store. Call it before anything of this feature level is stored.</summary>
    public void NoteLevel(int level)
    {
        GroupLevel.Require(level, _environment.LevelKnown);
        if (level > GroupLevel.First && !_settings.IsLossy)
            _environment.LevelBegins?.Invoke(level);
    }

    /// <summary>Keeps the buffers within a new share of the node's memory. The group's settings may limit them further.</summary>
    public void LimitBuffers(GroupMemory memory)
    {
        Memory = memory;
        Log.CacheBytesLimit = Math.Min(_settings.LogCacheBytes, memory.LogCache);
        var stored = _settings.IsLossy ? long.MaxValue : memory.StoredLog;
        Log.BytesLimit = Math.Min(_settings.LogLimitBytes, stored);
        if (_settings.SharesLog)
            Log.BytesLimit = Math.Min(Log.BytesLimit, memory.ShardLog);
        Applier.Events.BytesLimit = Math.Min(memory.History, stored);
        Applier.Events.Trim();
    }

    // ---- Saves ----

    /// <summary>Hands the changes of the log and the records to the writer. <see cref="Saved"/> comes when they are durable.</summary>
    public void Save()
    {
        if (!HasUnsaved)
            return;
        var grace = IsStateBehind ? DiskWatch.Patience : TimeSpan.Zero;       // tables pause longer than a disk
        var save = Saves.Begin(_context.Now, grace);
        var writes = Log.HasWrites ? Log.TakeWrites(save) : new WriteSet();
        Records.AddTo(writes, save, CommitIndex);
        History.AddTo(writes);
        _writer.Tell(new StoreWrite(writes, true, _context.Self, new Saved(save)) { CompletesEarly = !IsStateBehind });
    }

    /// <summary>False when a later save has completed first, because this one has waited for the state.</summary>
    public bool TryComplete(Saved save)
    {
        if (save.Number < Saves.Durable)
            return false;
        Saves.End(save.Number, _context.Now);
        Log.Synced(save.Number);
        return true;
    }

    // ---- Flushes ----

    /// <summary>Hands the changes of the state to the writer. <see cref="Flushed"/> comes when the store has them.</summary>
    public void Flush()
    {
        if (!Applier.NeedsFlush)
            return;
        FlushBegins?.Invoke();
        var writes = Applier.TakeFlush();
        Applier.Events.SaveTo(writes, Keys.Events, Applier.Revision);
        Notes.SaveTo(writes, MayNotesTake);
        Flushing?.Invoke(writes);
        if (_settings.IsLossy)
            Records.AddPast(writes, Applier.Position.Index);
        _writer.Tell(new StoreWrite(writes, false, _context.Self, Flushed.Instance));
    }

    // The limit grows with the state. So saving the state whole never costs much more than the changes that have overflowed.
    private bool MayNotesTake(long bytes) =>
        bytes <= Math.Min(SmallNotesBytes, _settings.LogLimitBytes) || (Space < SpaceLevel.Full && bytes <= StateBytes / 4);

    public void OnApplied()
    {
        if (IsBatchFull)
            Flush();
        else
            ScheduleFlush();
    }

    /// <summary>Takes care of the changes that were applied while the last flush was on its way.</summary>
    public void ContinueFlushes()
    {
        if (IsBatchFull)
            Flush();
        if (Applier.NeedsFlush)
            ScheduleFlush();
    }

    // All groups of a node flush at the same moments, so that one write to the store takes the state of all.
    public void ScheduleFlush()
    {
        if (_context.Timers.IsTimerActive(FlushTick.Instance))
            return;
        var interval = _settings.StateFlushInterval;
        var elapsed = new TimeSpan(_context.Now.Ticks % interval.Ticks);
        _context.Timers.StartSingleTimer(FlushTick.Instance, FlushTick.Instance, interval - elapsed);
    }

    // ---- Other writes ----

    /// <summary>Writes after all earlier writes. The replica gets <paramref name="completion"/> when that is durable.</summary>
    public void WriteDurably(WriteSet writes, object completion) => _writer.Tell(new StoreWrite(writes, true, _context.Self, completion));

    /// <summary>Writes after all earlier writes. The next sync makes that durable.</summary>
    public void Write(WriteSet writes) => _writer.Tell(new StoreWrite(writes, false, ActorRefs.Nobody, this));

    /// <summary>Keeps a copy of the log from <paramref name="first"/> on, under the epoch of the loss that has dropped it.</summary>
    public void CopyAside(long first, Epoch loss)
    {
        var next = Math.Max(first, Log.Base.Position.Index + 1);
        while (next <= Log.Last.Index)
        {
            var writes = new WriteSet();
            foreach (var entry in Log.Slice(next, Log.Last.Index, GroupSettings.MaxBatchBytes))
            {
                writes.PutOwned(Table.Log, Keys.Aside(loss, entry.Index), entry.Frame);
                next = entry.Index + 1;
            }

            Write(writes);
        }
    }

    /// <summary>Ends this run of the replica with one atomic write, which may replace log and state. The next run starts from it.</summary>
    /// <param name="done">Called when the write is durable, just before the actor stops.</param>
    public void EndRun(WriteSet writes, Action? done = null)
    {
        WriteDurably(writes, new RunEnded(done));
        _context.Timers.CancelAll();
        IsEnding = true;
    }

    public sealed record Saved(long Number) : INoSerializationVerificationNeeded;

    public sealed record RunEnded(Action? Done) : INoSerializationVerificationNeeded;

    public sealed class Flushed : INoSerializationVerificationNeeded
    {
        public static readonly Flushed Instance = new();
    }

    public sealed class FlushTick : INoSerializationVerificationNeeded
    {
        public static readonly FlushTick Instance = new();
    }
}
