using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Applies committed entries to the state, in the same way on every replica. It checks sessions and tokens first, and then calls the user's state machine.</summary>
/// <remarks>
/// All changes of an entry go into one <see cref="StateSpace"/>, together with the applied position. So each flush writes state, position, sessions, tokens and view
/// in one atomic batch, and a crash cannot separate them.
/// </remarks>
internal sealed class Applier
{
    /// <summary>The largest reply to a command. Replies are kept for retries, as many as fit a session's window.</summary>
    public const int MaxReplyBytes = 8 << 10;

    /// <summary>The refusal of each request after a deletion.</summary>
    public static readonly StoredRefusal Deleted = new("the group is deleted");

    /// <summary>The refusal of an operation that the group's level lacks.</summary>
    public static readonly StoredRefusal UnknownOperation = new("the state machine failed: MalformedException");

    /// <summary>The key of the record that holds the applied position.</summary>
    public static readonly byte[] PositionKey = [StateSpace.CoreSpace, 0];

    private static readonly byte[] TermsKey = [StateSpace.CoreSpace, 1];
    private static readonly byte[] TokensKey = [StateSpace.CoreSpace, 2];
    private static readonly byte[] ChangeKey = [StateSpace.CoreSpace, 3];
    private static readonly byte[] PurgeKey = [StateSpace.CoreSpace, 4];
    private static readonly byte[] DeletedKey = [StateSpace.CoreSpace, 5];

    private readonly IStateMachine _machine;
    private readonly StateGuard _guard = new();
    private readonly CallMonitor _calls;
    private readonly CallRecord _record = new();
    private readonly StateSpace _space;
    private readonly Sessions _sessions = new();
    private readonly Tokens _tokens;
    private ByteWriter _reply = new();
    private readonly RunningHash _runningHash;
    private long _revisionsAhead;
    private bool _isDeleted;
    private long _wallTime;
    private readonly int _levelKnown;
    private readonly Context _context;
    private readonly PendingEvents _published;
    private readonly RestoreOperations _restores;
    private readonly BackupOperations _backups;
    private readonly BacklogOperations _backlog;

    public Applier(IStateMachine machine, StateSpace space, int eventsKept, int levelKnown = GroupLevel.Newest, CallMonitor? calls = null)
    {
        _calls = calls ?? new CallMonitor();
        _levelKnown = levelKnown;
        _machine = machine;
        _space = space;
        space.Backlog = (machine as IHasBacklog)?.Rows is { } rows ? new BacklogIndex(space, rows) : null;
        space.Names = machine as INamesRows;
        _tokens = new Tokens(space);
        _runningHash = new RunningHash(space);
        Strikes = new Strikes(space);
        Events = new EventRing(eventsKept);
        _context = new Context(this);
        _published = new PendingEvents(Events);
        Identity = new StateIdentity(machine, space);
        _restores = new RestoreOperations(machine, space, _context, Events, Identity);
        _backups = new BackupOperations(machine, space, _context, _restores);
        _backlog = new BacklogOperations(space, _context, _published, _restores, _calls, () => Position.Index);
    }

    /// <summary>The id of the group, with its generation. Two groups may have equal logs.</summary>
    public GroupId Group { get; init; }

    /// <summary>See <see cref="GroupSettings.FirstRevision"/>.</summary>
    public long FirstRevision { get; init => _revisionsAhead = field = value; }

    /// <summary>The last applied entry.</summary>
    public LogPosition Position { get; private set; }

    /// <summary>The hash of the last applied entry.</summary>
    public UInt128 Hash { get; private set; }

    public AppliedHash AppliedHash => _runningHash.IsKept ? new(Position.Index, (long)Hash, _runningHash.Value) : default;

    /// <summary>The log time of the last applied entry.</summary>
    public long Timestamp { get; private set; }

    /// <summary>The terms by which entries are applied; null at the first level.</summary>
    public GroupTerms? Terms { get; private set; }

    /// <summary>See <see cref="GroupLevel"/>.</summary>
    public int Level => Terms?.Level ?? GroupLevel.First;

    /// <summary>See <see cref="IStateReader.Level"/>.</summary>
    public int MachineLevel => _space.Level;

    /// <inheritdoc cref="GroupTerms.OnceFrom"/>
    public long OnceFrom => Terms?.OnceFrom ?? 0;

    /// <summary>True when the last applied entry closes the log. The state keeps that entry, because the log may be cut.</summary>
    public bool IsClosed => Level >= GroupLevel.Modes && _space.GetFull(ChangeKey) is { } frame && LogEntry.FromFrame(frame) is { ClosesLog: true } entry && entry.Position == Position;

    /// <summary>The number of queries that this run has answered.</summary>
    public long Queries { get; private set; }

    /// <summary>The bytes of the entries that this run has applied.</summary>
    public long EntryBytes { get; private set; }

    /// <summary>The last applied view entry; null before the first.</summary>
    public ViewRecord? View { get; private set; }

    /// <summary>The index of <see cref="View"/>.</summary>
    public long ViewIndex { get; private set; }

    /// <summary>
    /// The revision at <see cref="Position"/>. Clients get it as the index of a write. It is the entry's index, plus the distance by which a restored backup was
    /// ahead. A key keeps its revision through backup and restore, and no later write may get the same revision.
    /// </summary>
    public long Revision => Position.Index + _revisionsAhead;

    public StateIdentity Identity { get; }

    public Strikes Strikes { get; }

    /// <inheritdoc cref="StateIdentity.Name"/>
    public string StateMachine => Identity.Name.ToString();

    /// <inheritdoc cref="RestoreOperations.ReplayBarrier"/>
    public long ReplayBarrier => Math.Max(OnceFrom, Math.Max(_restores.ReplayBarrier, _runningHash.ResetIndex));

    /// <inheritdoc cref="RestoreOperations.UnderWay"/>
    public Restore? Restoring => _restores.UnderWay;

    /// <inheritdoc cref="BackupOperations.Released"/>
    public (UInt128 Cut, long Index) Released => _backups.Released;

    /// <summary>The last <see cref="OperationKind.Compare"/> of this run.</summary>
    public (UInt128 Check, long Index) Compared { get; private set; }

    /// <summary>The last <see cref="OperationKind.ReplaceState"/> of this run.</summary>
    public (ReplacementOrder Order, long Index) Replacement { get; private set; }

    /// <summary>Says why the group must not serve yet; usually null. See <see cref="IRoot.WhyClosed"/>.</summary>
    public Func<string?> WhyClosed { get; init; } = () => null;

    /// <summary>Null when the state machine has no backlog.</summary>
    public BacklogIndex? Backlog => _space.Backlog;

    public bool TakesSteps => Level >= GroupLevel.Backlogs && Restoring is null && !_isDeleted;

    /// <inheritdoc cref="ILossAware.RangeDoubtIn"/>
    public string? RangeDoubt => (_machine as ILossAware)?.RangeDoubtIn(_space);

    public IPrefetches? Prefetches => _machine as IPrefetches;

    /// <summary>The share of their limit that idempotency tokens take, from 0 to 1.</summary>
    public double TokenUsage => View is null ? 0 : Math.Max((double)_tokens.Count / Limits.MaxTokens, Terms is null ? 0 : (double)_tokens.Bytes / Terms.MaxTokenBytes);

    /// <summary>The state of the state machine.</summary>
    public StateSpace State => _space;

    public INamesRows? RowNames => _space.Names;

    /// <summary>The latest published changes.</summary>
    public EventRing Events { get; }

    /// <summary>The index up to which the state is in the store, or on its way there.</summary>
    public long FlushedIndex { get; private set; }

    /// <summary>The index up to which a snapshot of the store has the state.</summary>
    public long StoredIndex { get; private set; }

    /// <summary>True when there are changes to flush and no flush is under way.</summary>
    public bool NeedsFlush => !_space.IsFlushing && Position.Index > FlushedIndex;

    /// <summary>Bytes changed since the last flush.</summary>
    public long ChangedBytes => _space.ChangedBytes;

    /// <inheritdoc cref="ChangedRows.OverwrittenBytes"/>
    public long OverwrittenBytes => _space.OverwrittenBytes;

    /// <inheritdoc cref="StateSpace.DeletedBytes"/>
    public long DeletedBytes => _space.DeletedBytes;

    /// <summary>The last purge.</summary>
    public PurgePoint Purge { get; private set; }

    /// <summary>Null unless the last purge is paced.</summary>
    public PurgeTurn? PurgeTurn { get; private set; }

    /// <summary>Reads the applied position, sessions and tokens from the store.</summary>
    public void Load()
    {
        if (_space.GetFull(PositionKey) is { } record)
        {
            var reader = new ByteReader(record);
            (Position, Hash, Timestamp) = ReadStamp(ref reader);
            ViewIndex = reader.Int64();
            View = ViewRecord.Read(ref reader);
            _revisionsAhead = reader.Int64();
            _restores.Load(ref reader);
        }

        if (_space.GetFull(TermsKey) is { } terms)
            Adopt(terms);
        if (_space.GetFull(PurgeKey) is { } purge)
        {
            var reader = new ByteReader(purge);
            Purge = PurgePoint.Read(ref reader);
            PurgeTurn = reader.Remaining > 0 ? new PurgeTurn(reader.Text(), reader.Int64()) : null;
        }

        _isDeleted = Level >= GroupLevel.Deletions && _space.GetFull(DeletedKey) is not null;
        _restores.LoadBarrier(Position.Index);
        _backups.Load();
        _backlog.Load();
        _runningHash.Load();
        if (OnceFrom > 0)
            Strikes.Load();
        _sessions.LoadFrom(_space);
        _tokens.Load(_space.GetFull(TokensKey));
        StoredIndex = FlushedIndex = Position.Index;
    }

    /// <summary>Reads position, hash and log time from the record under <see cref="PositionKey"/>.</summary>
    public static (LogPosition Position, UInt128 Hash, long Timestamp) ReadStamp(byte[] record)
    {
        var reader = new ByteReader(record);
        return ReadStamp(ref reader);
    }

    private static (LogPosition Position, UInt128 Hash, long Timestamp) ReadStamp(ref ByteReader reader)
        => (Fields.ReadPosition(ref reader), reader.UInt128(), reader.Int64());

    /// <summary>Looks up a request before it is appended. This only saves work: the look-up at the time of applying decides.</summary>
    public Seen Find(LogPosition session, long sequence, long lowest, out Applied reply) => _sessions.Find(session, sequence, lowest, out reply);

    /// <summary>The reason why no new session can be opened at <paramref name="timestamp"/>; empty when there is room. This also only saves work, because the session is checked again when it is applied.</summary>
    public string WhyNoSession(long timestamp) => View is not null && _sessions.AreInUse(timestamp, Limits.MaxSessions) ? AllInUse : "";

    /// <summary>The id of the session that an entry opens. No other generation has it, because a client may outlive its group.</summary>
    public LogPosition SessionOf(in LogEntry entry) =>
        new(new Epoch(entry.Epoch.Value + ((long)(Group.Generation - 1) << 40)), entry.Index);

    /// <summary>An applier for the <see cref="LookAhead"/>. It continues from this state, and keeps its changes in memory.</summary>
    public Applier Fork(IStateMachine machine)
    {
        SaveCore();
        var fork = new Applier(machine, _space.Overlay(), eventsKept: 1, _levelKnown, _calls) { Group = Group };
        fork.Load();

        // A state without a view has not stored these.
        (fork.Position, fork.Hash, fork.Timestamp, fork._revisionsAhead) = (Position, Hash, Timestamp, _revisionsAhead);
        return fork;
    }

    /// <summary>In a fork: the last entry is in the log now. Its record has changed its hash.</summary>
    public void OnAppended(in LogEntry entry) => Hash = entry.Hash;

    /// <summary>In a fork: the real state has reached this index.</summary>
    public void ForgetUpTo(long applied) => _space.Forget(applied, Position.Index);

    /// <inheritdoc cref="StateSpace.Growth"/>
    public StateGrowth Growth => _space.Growth;

    /// <summary>In a fork: runs a command that <see cref="IMayRunOnce.IsSingleCall"/>, and undoes it.</summary>
    public StateGrowth Rehearse(in LogEntry entry, CallRecorder recorder)
    {
        _record.Begin(default, recorder);
        _wallTime = entry.WallTime;
        _reply.Truncate(0);
        _space.Begin();
        try
        {
            CallApply(entry);
            return _space.Growth;
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            _calls.End();
            return default;
        }
        finally
        {
            _space.Undo();
        }
    }

    /// <summary>Applies the next entry.</summary>
    /// <param name="recorder">Given to a fork, for an entry that has no record yet.</param>
    public Applied Apply(in LogEntry entry, CallRecorder? recorder = null)
    {
        _record.Begin(entry.Record, recorder);
        InvariantViolation.Require(entry.Index == Position.Index + 1, $"entry {entry.Position} applied after {Position}");
        (Position, Hash, Timestamp) = (entry.Position, entry.Hash, entry.Timestamp);
        EntryBytes += entry.Bytes;
        _backups.EndHoldBefore(entry);
        switch (entry.Kind)
        {
            case EntryKind.View:
                ApplyView(entry);
                return new Applied(Outcome.Ok, default, Revision, "");
            case EntryKind.Terms:
                ApplyTerms(entry);
                return new Applied(Outcome.Ok, default, Revision, "");
            case EntryKind.Change:
                _space.Set(ChangeKey, entry.Frame.ToArray());
                return new Applied(Outcome.Ok, default, Revision, "");
            case EntryKind.Register:
                _sessions.Expire(Timestamp - Limits.SessionTimeoutMs);
                return _sessions.Open(SessionOf(entry), Timestamp, Limits.MaxSessions)
                    ? new Applied(Outcome.Ok, default, Revision, "")
                    : new Applied(Outcome.Overloaded, default, 0, AllInUse);
            case EntryKind.Operation:
                return Identity.WithNames(Operation.KindOf(entry), ApplyCommand(entry));
            default:
                return ApplyCommand(entry);
        }
    }

    /// <summary>The keys of the state machine that an entry may change. Null when they are not known.</summary>
    public IReadOnlyList<byte[]>? KeysOf(in LogEntry entry)
    {
        if (entry.Kind is not EntryKind.Command)
            return entry.Kind is EntryKind.Register ? [] : null;
        try
        {
            _calls.Begin(CallKind.Keys, entry.Index);
            var keys = _machine.KeysOf(entry.Payload.Span);
            _calls.End();
            return keys;
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            _calls.End(e);
            return null;
        }
    }

    /// <summary>Answers a query from the present state. The state machine reads it <paramref name="through"/> another reader, if one is given.</summary>
    public Applied Query(ReadOnlyMemory<byte> query, IStateReader? through = null)
    {
        if (_isDeleted)
            return new Applied(Outcome.Failed, default, Revision, Deleted.Text);
        if (Restoring is { } restoring)
            return new Applied(Outcome.Unavailable, default, 0, restoring.Line);
        if (WhyClosed() is { } closed)
            return new Applied(Outcome.Unavailable, default, 0, closed);
        _reply.Truncate(0);
        try
        {
            Queries++;
            _calls.Begin(CallKind.Query, Position.Index);
            _guard.Query(_machine, query.Span, through ?? _space, _reply);
            _calls.End();
            return new Applied(Outcome.Ok, _reply.ToArray(), Revision, "");
        }
        catch (ColdStateException)
        {
            _calls.End();
            throw;
        }
        catch (Exception e) when (Applied.IsDeterministic(e) || e is OutOfMemoryException)      // no other replica must agree on a query
        {
            _calls.End(e);
            return Applied.Failure(e, Revision);
        }
        finally
        {
            if (_reply.Length > 2 * GroupSettings.MaxBatchBytes)
                _reply = new ByteWriter();      // otherwise each replica would keep a buffer for its largest answer
        }
    }

    /// <summary>All changes since the last flush, as one batch.</summary>
    public WriteSet TakeFlush()
    {
        SaveCore();
        FlushedIndex = Position.Index;
        return _space.TakeFlush();
    }

    /// <summary>Notes that the batch is in the store.</summary>
    public void Flushed()
    {
        _space.Flushed();
        StoredIndex = FlushedIndex;
    }

    /// <summary>The present state, for reads that take long.</summary>
    public FrozenState Freeze()
    {
        SaveCore();
        return _space.Freeze();
    }

    private void ApplyView(in LogEntry entry)
    {
        (View, ViewIndex) = (ViewRecord.Decode(entry.Payload), entry.Index);
        if (View.Losses is not [.., var loss] || loss.At != entry.Position)
            return;
        JumpAfterLoss();
        var isKnownToAll = Terms is not null || entry.Index == 1;       // no released version begins a durable group with a loss
        if (_machine is ILossAware machine && (isKnownToAll || !machine.NeedsTerms))
            machine.OnAcceptedLoss(_context);
    }

    private void ApplyTerms(in LogEntry entry)
    {
        var lostBefore = Terms?.LostAt ?? 0;
        var owesJump = !JumpsAfterLoss && View is { Losses.Count: > 0 };        // a lost group begins again at the first level
        var wasLegacy = Identity.IsLegacy;
        _space.Set(TermsKey, Adopt(entry.Payload).Encode());
        if (wasLegacy && !Identity.IsLegacy)
            _restores.FixBarrier(entry.Index);
        var isNewLoss = Terms!.LostAt > lostBefore;
        if (isNewLoss || owesJump)
            JumpAfterLoss();
        if (isNewLoss)
            (_machine as ILossAware)?.OnAcceptedLoss(_context);
    }

    /// <summary>Receivers may have seen the numbers of lost effects. New numbers follow the revisions, so these must jump.</summary>
    private bool JumpsAfterLoss => Level >= GroupLevel.EffectJumps && Backlog is { Rows.MayHaveEffects: true };

    private void JumpAfterLoss()
    {
        if (!JumpsAfterLoss)
            return;
        _context.ContinueFrom(RevisionJumps.AfterLoss(_context));
        Events.StartAfter(Revision);        // a watch that has seen lost changes is no longer ahead of the group, and must still end
    }

    private GroupTerms Adopt(ReadOnlyMemory<byte> bytes)
    {
        var terms = GroupTerms.Decode(bytes, _levelKnown);
        InvariantViolation.Require(
            terms.MachineLevel <= _machine.HighestLevel,
            $"the state machine is at level {terms.MachineLevel}, and this program knows levels up to {_machine.HighestLevel}: run the version that the other nodes run");
        InvariantViolation.Require(
            terms.OnceFrom == 0 || _machine is IMayRunOnce { RunsOnce: true },
            "the group has switched to running once, and cannot go back: run a version in which RunsOnce is true");
        (_space.Level, _space.LibraryLevel) = (terms.MachineLevel, terms.Level);

        // A new leader may append terms before it has applied the switch.
        return Terms = OnceFrom > 0 ? terms with { OnceFrom = OnceFrom } : terms;
    }

    /// <summary>True when the state machine must hear of an accepted loss.</summary>
    public bool IsLossAware => _machine is ILossAware || JumpsAfterLoss;

    private GroupLimits Limits => Terms?.Limits ?? View!.Limits;

    private string AllInUse => $"all {Limits.MaxSessions} sessions (max-sessions) are in use";

    private Applied ApplyCommand(in LogEntry entry)
    {
        _sessions.Expire(Timestamp - Limits.SessionTimeoutMs);
        switch (_sessions.Find(entry.Session, entry.Sequence, entry.Lowest, out var known))
        {
            case Seen.Duplicate:
                return known;
            case Seen.OutOfWindow or Seen.UnknownSession:
                return new Applied(Outcome.Expired, default, 0, "the session has expired");
        }

        if (Operation.KindOf(entry) is OperationKind.EndSession && Level >= GroupLevel.SessionEnds)
        {
            _sessions.End(entry.Session);
            return new Applied(Outcome.Ok, default, Revision, "");
        }

        // A client waits for the request that it sends. If its lowest number were above that, the reply would never be forgotten.
        _sessions.Touch(entry.Session, Math.Min(entry.Lowest, entry.Sequence), entry.Index, entry.Timestamp);
        var applied = entry.Kind is not EntryKind.Operation && Restoring is { } restoring ? new Applied(Outcome.Unavailable, default, 0, restoring.Line)
            : _isDeleted ? new Applied(Outcome.Failed, default, Revision, Deleted.Text)
            : entry.Token.Length == 0 ? Run(entry)
            : RunOncePerToken(entry);
        var kept = ReplyToKeep(entry, applied);
        _sessions.Store(entry.Session, entry.Sequence, kept);
        _runningHash.Add(entry.Index, kept);
        return applied;
    }

    // A review names keys, which must not outlive a purge in a session.
    private static Applied ReplyToKeep(in LogEntry entry, in Applied reply) =>
        Operation.KindOf(entry) is OperationKind.BacklogReview && reply.Outcome is Outcome.Ok
            ? new Applied(Outcome.Unknown, default, 0, "the reply was lost: ask again")
            : reply;

    private Applied RunOncePerToken(in LogEntry entry)
    {
        _tokens.Expire(Timestamp - Limits.TokenRetentionMs);
        var token = entry.Token;
        if (_machine is IDividedMachine divided)
        {
            if (divided.PartOf(entry.Payload.Span, _space) is not { } part)
                return Run(entry);
            token = (byte[])[.. part, .. token.Span];
        }

        if (_tokens.Find(token.Span, entry.Payload.Span) is { } known)
            return known;
        if (Terms is null && _tokens.Count >= Limits.MaxTokens)
            return new Applied(Outcome.Overloaded, default, 0, $"the table of {Limits.MaxTokens} idempotency tokens is full");
        if (Terms is not null && (_tokens.Count >= Limits.MaxTokens || _tokens.Bytes >= Terms.MaxTokenBytes))
            return NoMoreTokens();
        var applied = Run(entry);
        if (applied.Outcome is Outcome.Overloaded)
            return applied;     // the client may try again with the same token
        _tokens.Store(token.Span, entry.Payload.Span, applied, entry.Index, entry.Timestamp);
        return applied;
    }

    /// <summary>True when the token was used here, or belongs to a key that another shard serves.</summary>
    public bool MayKnowToken(ReadOnlySpan<byte> token, ReadOnlySpan<byte> command)
    {
        var part = _machine is IDividedMachine divided ? divided.PartOf(command, _space) : [];
        return part is null || _tokens.Find([.. part, .. token], command) is not null;
    }

    private Applied NoMoreTokens()
    {
        var wait = TimeSpan.FromMilliseconds(_tokens.OldestFrom + Limits.TokenRetentionMs - Timestamp);
        var limit = _tokens.Count >= Limits.MaxTokens ? $"{Limits.MaxTokens} idempotency tokens (max-tokens)" : $"{Terms!.MaxTokenBytes} bytes of idempotency tokens (max-token-bytes)";
        return Applied.Later(wait, $"the group remembers {limit}, as many as it may: a new one has room in {Math.Ceiling(wait.TotalSeconds)} s, when the oldest is forgotten");
    }

    private Applied Run(in LogEntry entry)
    {
        _wallTime = entry.WallTime;
        _context.Trace = _wallTime > 0 ? entry.Trace : default;
        _reply.Truncate(0);
        _published.Clear();
        _space.Begin();
        try
        {
            if (entry.Kind is EntryKind.Operation)
                Operate(Operation.Decode(entry.Payload));
            else
                CallApply(entry);
            if (_reply.Length > MaxReplyBytes)
                throw new CommandRejectedException($"the state machine's reply of {_reply.Length} bytes is over the limit of {MaxReplyBytes}");
            _space.Commit();
            _published.Announce();
            return new Applied(Outcome.Ok, _reply.ToArray(), Revision, "");
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            _calls.End(e);
            _space.Undo();
            return Applied.Failure(e, Revision);
        }
    }

    private void CallApply(in LogEntry entry)
    {
        _calls.Begin(CallKind.Command, entry.Index);
        _guard.Apply(_machine, entry.Payload.Span, _context, _reply);
        _calls.End();
    }

    private void Operate(in Operation operation)
    {
        if (Level < operation.Level)
            throw new MalformedException("the operation is unknown at this level");     // older programs store the same refusal
        switch (operation.Kind)
        {
            case OperationKind.Point: _restores.RequireNoneUnderWay(); break;
            case OperationKind.Check: _restores.RequireNoneUnderWay(); _runningHash.NoteCheck(Hash); break;
            case OperationKind.Compare: Compared = (operation.CheckId, Position.Index); break;
            case OperationKind.ResetHash: _runningHash.Reset(operation.CheckId, Position.Index); break;
            case OperationKind.Strike when OnceFrom == 0: break;        // a loss has taken the switch with it
            case OperationKind.Strike: Strikes.Add(operation.FatalItem, operation.StruckNode, Timestamp); break;
            case OperationKind.ReplaceState: OrderReplacement(operation); break;
            case OperationKind.TrimLog: _runningHash.NoteReplacement(Position.Index); _reply.Int64(Position.Index); break;
            case OperationKind.PlanRestore: _restores.Plan(RestorePlan.Of(operation)); break;
            case OperationKind.BeginRestore: _reply.Int64(_restores.Begin(operation, Position.Index)); break;
            case OperationKind.RestoreChunk: _reply.Int64(_restores.Add(operation)); break;
            case OperationKind.ReviewTokens: _reply.Raw(_restores.Review(operation, _tokens)); break;
            case OperationKind.EndRestore: _reply.Int64(_restores.End(operation)); break;
            case OperationKind.Advance: _context.ContinueFrom(operation.Revision); break;
            case OperationKind.Describe: _backups.Describe(operation.LooksForKeys, Identity.StoredName).Write(_reply); break;
            case OperationKind.Hold: _backups.Hold(operation.Backup, Identity.StoredName).Write(_reply); break;
            case OperationKind.Release: _backups.Release(operation, Position.Index); break;
            case OperationKind.BacklogSteps: _backlog.TakeSteps(operation, _reply); break;
            case OperationKind.BacklogReview: _backlog.Review(operation).Write(_reply); break;
            case OperationKind.FenceBacklog: _backlog.Fence(operation.Revision); break;
            case OperationKind.Purge: ContinuePurge(operation.Content.Span, isPaced: false).Write(_reply); break;
            case OperationKind.PacedPurge: ContinuePurge(operation.Content.Span, isPaced: true).Write(_reply); break;
            case OperationKind.PurgeTurn when PurgeTurn is null: break;     // an operator's purge has followed
            case OperationKind.PurgeTurn: SavePurge(new PurgeTurn(Encoding.UTF8.GetString(operation.Content.Span), Position.Index)); break;
            case OperationKind.RepeatErasures: _restores.RepeatErasures(operation); break;
            case OperationKind.MayDelete or OperationKind.Delete: Delete(operation); break;
            case OperationKind.EndSession:      // ApplyCommand takes it, because no session is left for its reply
            default: throw new InvariantViolation($"the operation {operation.Kind} has no handler");
        }
    }

    private void OrderReplacement(in Operation operation)
    {
        _restores.RequireNoneUnderWay();
        Replacement = (ReplacementOrder.Decode(operation.Content), Position.Index);
        _reply.Int64(Position.Index);
    }

    private void Delete(in Operation operation)
    {
        if (operation.Generation != Group.Generation)
            throw new CommandRejectedException(Deleted.Text);        // a late request for the first generation, whose id is the name
        if (operation.Kind is OperationKind.MayDelete)
            return;
        _space.Set(DeletedKey, [1]);
        _isDeleted = true;
    }

    private PurgeStep ContinuePurge(ReadOnlySpan<byte> from, bool isPaced)
    {
        if (!isPaced && (_machine as IKeepsDeletedData)?.Purge(from, _context) is { } unfinished)
            return unfinished;
        if (_machine is IQuotesData machine)
        {
            if (_tokens.Shorten(machine, from, PurgeStep.Tokens) is { Length: > 0 } next)
                return new PurgeStep(null, next);
            _sessions.Shorten(machine);
        }

        Purge = new PurgePoint(Position.Index, Revision);
        SavePurge(isPaced ? new PurgeTurn(Node: "", Position.Index) : null);
        return new PurgeStep(Purge, default);
    }

    private void SavePurge(PurgeTurn? turn)
    {
        PurgeTurn = turn;
        var record = new ByteWriter();
        Purge.Write(record);
        if (turn is not null)
        {
            record.Text(turn.Node);
            record.Int64(turn.Index);
        }

        _space.Set(PurgeKey, record.ToArray());
    }

    private void SaveCore()
    {
        _runningHash.Save();
        Backlog?.Save();
        _sessions.SaveTo(_space);
        if (Terms is not null)
            _space.Set(TokensKey, _tokens.Encode());
        if (View is null)
            return;
        var writer = new ByteWriter();
        Fields.WritePosition(writer, Position);
        writer.UInt128(Hash);
        writer.Int64(Timestamp);
        writer.Int64(ViewIndex);
        View.Write(writer);
        writer.Int64(_revisionsAhead);
        _restores.Save(writer);
        _space.Set(PositionKey, writer.ToArray());
    }

    private sealed class Context(Applier applier) : ApplyContext
    {
        public override IStateSpace State => applier._space;

        public override long Index => applier.Revision;

        public override DateTimeOffset Timestamp => DateTimeOffset.FromUnixTimeMilliseconds(applier.Timestamp);

        internal override long WallTime => applier._wallTime;

        internal override CallRecord? Record => applier.OnceFrom > 0 ? applier._record : null;

        internal override bool RunsEverywhere => applier._machine is not IMayRunOnce { RunsOnce: true };

        internal override long WaitingMessages => applier.Backlog!.CountOf(BacklogList.Messages);

        internal override long TokenRetentionMs => applier.Limits.TokenRetentionMs;

        internal override StoredTrace Trace { get; set; }

        internal override BacklogIndex? Backlog => applier.Backlog;

        internal override UInt128 UniqueId => applier.Hash ^ XxHash128.HashToUInt128(Encoding.UTF8.GetBytes(applier.Group.Value), Index);

        internal override void ContinueFrom(long revision) => applier._revisionsAhead = Math.Max(applier._revisionsAhead, revision - applier.Position.Index);

        internal override void KeepToken(KeptToken token) => applier._tokens.Keep(token, applier.Timestamp, applier.Position.Index);

        internal override byte[]? ForgetTokens(byte[] from, byte[]? to, int limit) => applier._tokens.Forget(from, to, limit);

        public override void Publish(byte[] key, byte[] payload) => applier._published.Add(new GroupEvent(Index, key, payload));
    }
}
