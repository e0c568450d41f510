using System.Diagnostics;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.IndexStore;
using Actors.Persistence.Projections;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Transactions;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>What a handler has decided. Nothing of it is stored yet.</summary>
/// <param name="Failure">The exception of the handler; usually null.</param>
internal readonly record struct Decision(EntityAnswer Answer, PendingCommit Changes, Exception? Failure);

/// <summary>Keeps the object of one entity in step with the journal. One task uses it at a time.</summary>
/// <param name="self">The entity's actor.</param>
internal sealed class StoredEntity(EntityHost host, HostedClass hosted, EntityObject entity, string id, IActorRef self)
{
    private JournalGroups _groups = null!;
    private EntityIndexer? _indexer;
    private string? _writer;
    private long _highest;
    private long _lastEvent;
    private long? _unsettledVersion;

    /// <summary>The argument is true when the inbox has parcels.</summary>
    public event Action<bool>? Loaded;

    public event Action<EntityCommit>? Committed;

    public EntityHost Host => host;

    public HostedClass Hosted => hosted;

    /// <summary>Such as <c>Cart 'ann'</c>.</summary>
    public string Name { get; } = EntityType.NameOf(hosted.Class.Type.Name, id);

    public IActorRef Self => self;

    public JournalGroups Groups => _groups;

    /// <summary>Null for a class without indexes.</summary>
    public EntityIndexer? Indexer => _indexer;

    public object State => entity.Entity.Value;

    public ShardTerms Terms => field ??= host.Transactions.TermsOf(Shard, ShardKey);

    /// <summary>True while a draft that the entity has given up may still be stored.</summary>
    public bool IsUnsettled => _unsettledVersion is not null;

    public SnapshotPolicy Snapshots => entity.Snapshots;

    /// <summary>That of the handler which runs, or has run last.</summary>
    public CallOrigin? Origin { get; private set; }

    /// <summary>False while the object may differ from the journal. The next four properties need a load.</summary>
    public bool IsLoaded { get; private set; }

    public EntityAddress Address { get; private set; } = EntityAddress.None;

    public EntityJournal Journal { get; private set; } = null!;

    public EntityHead Head { get; private set; } = EntityHead.None;

    /// <inheritdoc cref="EntityStart.Erasure"/>
    public long Erasure { get; private set; }

    private IActorRef Shard => ((IInternalActorRef)self).Parent;

    private TermKey ShardKey => new(hosted.Name, Shard.Path.Name);

    /// <exception cref="OperationFailedException">The journal does not answer. Any other exception is of the data or the class.</exception>
    public Task LoadAsync() => TryLoadAsync(caller: null);

    /// <summary>As <see cref="LoadAsync"/>. False when too many entities wait for their recovery, or the caller has gone.</summary>
    public async Task<bool> TryLoadAsync(ICaller? caller)
    {
        if (!await host.Recoveries.TryEnterAsync(caller).ConfigureAwait(false))
            return false;
        try
        {
            await RecoverAsync().ConfigureAwait(false);
            return true;
        }
        finally
        {
            host.Recoveries.Leave();
        }
    }

    /// <summary>False when an earlier instance has committed late. The entity must then be loaded again.</summary>
    public bool Confirm(long version)
    {
        IsLoaded &= version == Head.Version;
        return IsLoaded;
    }

    /// <summary>Runs a handler. A decision with changes must be committed next.</summary>
    /// <param name="span">The span of the handler; usually null.</param>
    /// <param name="hasCaller">False drops the reply, so that it cannot fail a message.</param>
    /// <param name="earlier">The changes that a transaction has made so far; usually null.</param>
    /// <exception cref="OperationFailedException">The handler must run again later.</exception>
    /// <exception cref="ConfigurationException">No state of the class can be trusted.</exception>
    public async ValueTask<Decision> DecideAsync(
        object message, CallOrigin origin, DateTimeOffset time, Activity? span, bool hasCaller, PendingCommit? earlier = null)
    {
        InvariantViolation.Require(IsLoaded, $"{Name} runs a handler, although its state is not loaded");
        Origin = origin;
        while (true)
        {
            var changes = NewCommit(span, origin.Context);
            if (earlier is not null)
                changes.Continue(earlier);
            var turn = entity.NewTurn(changes, origin, time);
            if (_indexer is not null)
                turn.Index = IndexInto(changes);
            ReadOnlyMemory<byte> reply = default;
            Exception? failure = null;
            IsLoaded = false;       // until the turn is known to be sound, or is undone
            try
            {
                var result = await turn.RunAsync(message).ConfigureAwait(false);
                reply = host.Messages.Write(hasCaller ? result : null);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                failure = e;
            }

            origin.Transaction?.Close();
            if (turn.MayCount)
                origin.NoteAsk();
            entity.RequireSharedUnchanged();
            if (origin.WasCutOff)
                throw new OperationFailedException(Outcome.Unavailable, $"the node of {Name} stops, so its handler runs on another one");
            if (origin.HaveAsksSwapped)
            {
                await PrepareNextRunAsync(turn, origin).ConfigureAwait(false);
                continue;
            }

            var ofWholeRun = origin.Transaction?.Failure;
            failure = ofWholeRun ?? origin.Mismatch ?? failure;
            if (failure is not null)
            {
                IsLoaded = entity.TryUndo(turn, IsRefusal(failure) || ofWholeRun is not null);
                if (turn.MayCount && origin.HasAskedEntity)
                    host.Transactions.AdviseMark(hosted.Name, message.GetType());
                return Failed(message, changes, failure, hasCaller);
            }

            if (changes.Erases && host.Erasures.FindOlderMember() is { } member)
                return RefuseErasure(changes, member);
            if (entity.CheckReplay(changes, Address.PersistenceId, _lastEvent) is { } difference)
                return Failed(message, changes, difference, hasCaller);
            IsLoaded = true;
            return new Decision(new EntityAnswer { Kind = AnswerKind.Replied, Payload = reply }, changes, Failure: null);
        }
    }

    // Akka's replay filter drops the events of a writer that returns after another one.
    public PendingCommit NewCommit(Activity? span, CallerContext context)
    {
        var writer = span is { Recorded: true } ? span.Id : null;
        if (context.Json.Length > 0)
            writer = PayloadCodec.WriterWith(writer ?? Guid.NewGuid().ToString(), context.Json);
        _writer = writer is null ? _writer ?? Guid.NewGuid().ToString() : null;
        return new PendingCommit(host, _groups, Address, writer ?? _writer!) { LastEvent = _lastEvent, EarlierErasure = Erasure };
    }

    /// <summary>False when the commit is fenced or the state is wrong. Nothing is stored then, and the entity needs a load.</summary>
    /// <param name="repeatedAt">The time of the call, if the commit has the receipt of a repetition.</param>
    /// <exception cref="OperationFailedException">Nothing was stored, or with the outcome Unknown, perhaps all.</exception>
    /// <exception cref="KeyTakenException">Nothing was stored. Continue with <see cref="Refused"/>.</exception>
    /// <exception cref="IndexIncompleteException">Nothing was stored, and the handler must run again later.</exception>
    public async Task<bool> TryCommitAsync(PendingCommit changes, long repeatedAt = 0)
    {
        InvariantViolation.Require(IsLoaded || changes.Events.Count == 0, $"{Name} commits events, although its state is not loaded");
        if (changes.Transaction is { } transaction)
            return await transaction.TryCommitAsync(changes, repeatedAt).ConfigureAwait(false);
        var hasState = IsLoaded && !changes.Erases;     // the fields of the object may have erased data, so it is renewed
        IsLoaded = false;
        var commit = await CompleteAsync(changes, repeatedAt).ConfigureAwait(false);
        var last = _lastEvent + changes.Events.Count;
        if (hasState)
            commit.Snapshot = await Snapshots.OnCommitAsync(entity.Entity, Journal, changes.Events.Count, last).ConfigureAwait(false);
        var hasSnapshot = commit.Snapshot is not null;
        if (hasSnapshot && !await entity.MatchesEventsAsync(changes, Address.PersistenceId, _lastEvent).ConfigureAwait(false))
            return false;

        if (_indexer is not null && hasState && changes.Events.Count == 0)
            commit.Indexes = _indexer.RowsOfUnchanged(entity.Entity.Value);
        var rows = commit.Indexes;
        var storing = _indexer?.CommitAsync(Journal.Events, Address.PersistenceId, commit)
            ?? Journal.CommitAsync(Address.PersistenceId, commit);
        var (result, version) = await storing.ConfigureAwait(false);
        if (result is CommitResult.OutboxFull)
            throw OutboxIsFull();
        if (result is not CommitResult.Stored)
            return false;

        OnStored(changes, rows, version, hasState);
        return true;
    }

    public static OperationFailedException OutboxIsFull() =>
        new(Outcome.Overloaded, $"{EntityOutbox.Limit} of its messages wait for one entity: try later");

    /// <summary>Call it before the first turn of a transaction. False when that must begin again.</summary>
    public async ValueTask<bool> PrepareForDraftsAsync() =>
        !Snapshots.IsNeeded || await TryCommitAsync(NewCommit(span: null, CallerContext.Empty)).ConfigureAwait(false);

    /// <summary>The commit of a transaction's changes, without a snapshot.</summary>
    /// <inheritdoc cref="TryCommitAsync" path="/exception"/>
    public async ValueTask<EntityCommit> DraftAsync(PendingCommit changes, long run, long repeatedAt)
    {
        var commit = await CompleteAsync(changes, repeatedAt).ConfigureAwait(false);
        if (_indexer is null)
            return commit;
        if (changes.Events.Count == 0)
            commit.Indexes = _indexer.RowsOfUnchanged(State);
        await _indexer.PrepareDraftAsync(Journal.Events, commit, run).ConfigureAwait(false);
        return commit;
    }

    public void OnDraftStored(PendingCommit changes, long version)
    {
        Snapshots.OnDraftStored(changes.Events.Count);
        OnStored(changes, changes.Commit.Indexes, version, hasState: !changes.Erases);
    }

    /// <summary>A failed turn now goes back to the present state, which this returns.</summary>
    public object KeepState()
    {
        entity.OnCommitted();
        return State;
    }

    /// <param name="state">From <see cref="KeepState"/>, or from before a draft. A mutable one needs a load instead.</param>
    public void ReturnTo(object state) => IsLoaded = IsLoaded && entity.TryReturnTo(state);

    /// <inheritdoc cref="EntityObject.Replay"/>
    public void Replay(PendingCommit draft)
    {
        IsLoaded = false;
        entity.Replay(draft, Address.PersistenceId);
        IsLoaded = true;
    }

    public void Unload() => IsLoaded = false;

    /// <summary>Its draft may or may not be stored. The next load first makes sure that this no longer changes.</summary>
    public void GiveUp()
    {
        _unsettledVersion = Head.Version;
        IsLoaded = false;
    }

    public void LogFailure(object message, Exception failure, bool hasCaller)
    {
        if (!IsRefusal(failure) && (hasCaller || !TransientFailures.Include(failure)))
            host.Log.Error(failure, "{0} has failed in its handler of {1}, and stores nothing of it", Name, message.GetType().Name);
    }

    /// <summary>What a decision becomes when the journal has refused its unique key.</summary>
    public static Decision Refused(Decision decision, KeyTakenException taken)
    {
        decision.Changes.Clear();
        var refusal = EntityAnswer.Of(AnswerKind.Refused, taken.Message) with { TakenIndex = taken.Index };
        return new Decision(refusal, decision.Changes, taken);
    }

    private async ValueTask<EntityCommit> CompleteAsync(PendingCommit changes, long repeatedAt)
    {
        await host.Journal.WriterAsync(Address.PersistenceId).ConfigureAwait(false);
        await Journal.RequireLevelAsync().ConfigureAwait(false);
        var commit = changes.Commit;
        commit.PersistenceId = Address.Key;
        commit.Head = new EntityHead(Head.Version, Math.Max(Head.RepeatedUpTo, repeatedAt), hosted.Name, id);
        commit.Highest = _highest;
        commit.FirstEvent = _lastEvent + 1;
        commit.Events = await EncodeEventsAsync(changes).ConfigureAwait(false);
        return commit;
    }

    private void OnStored(PendingCommit changes, List<RowSet> rows, long version, bool hasState)
    {
        InvariantViolation.Require(version > Head.Version, $"the commit of {Name} has the version {version} after {Head.Version}");
        Head = changes.Commit.Head with { Version = version };
        _lastEvent += changes.Events.Count;
        _highest = changes.Events.Count > 0 ? _lastEvent : _highest;
        entity.OnCommitted();
        _indexer?.OnCommitted(rows, changes.Events.Count > 0);
        IsLoaded = hasState;
        Committed?.Invoke(changes.Commit);
        if (changes.Erases)
            host.OnErased();
    }

    private Action<object?> IndexInto(PendingCommit changes) => state => changes.Commit.Indexes = _indexer!.RowsOf(state);

    private async ValueTask<ReadOnlyMemory<byte>> EncodeEventsAsync(PendingCommit changes)
    {
        if (changes.Events.Count == 0)
            return default;
        var events = new ByteWriter();
        await Journal.Events.AddEventsAsync(events, changes.Events).ConfigureAwait(false);
        return events.Memory;
    }

    private static Decision RefuseErasure(PendingCommit changes, string olderMember)
    {
        var reason = $"an erasure needs {ReleaseVersions.OldestPeer} or later on all members: upgrade {olderMember}";
        changes.Clear();
        var failure = new OperationFailedException(Outcome.Unavailable, reason);
        return new Decision(EntityAnswer.Of(failure.Outcome, reason), changes, failure);
    }

    private static bool IsRefusal(Exception failure) =>
        failure is CommandRejectedException or OperationFailedException { Outcome: Outcome.Failed };

    private Decision Failed(object message, PendingCommit changes, Exception failure, bool hasCaller)
    {
        changes.Clear();
        if (IsRefusal(failure))
        {
            var refusal = EntityAnswer.Of(AnswerKind.Refused, PortableReplies.MessageOf(failure));
            refusal.TakenIndex = (failure as OperationFailedException)?.TakenIndex;
            return new Decision(refusal, changes, failure);
        }

        // A transaction logs its failure only when that counts.
        if (Origin?.Transaction is not { } transaction)
            LogFailure(message, failure, hasCaller);
        else if (transaction.Failure is OperationFailedException ended)
            return new Decision(EntityAnswer.Of(ended.Outcome, ended.Message), changes, failure);
        return new Decision(EntityAnswer.Of(AnswerKind.Threw, EntityFailure.OfHandler(failure).Reason), changes, failure);
    }

    private async Task PrepareNextRunAsync(EntityTurn turn, CallOrigin origin)
    {
        origin.BeginNextRun();
        IsLoaded = entity.TryUndo(turn, isRefusal: false);
        if (IsLoaded)
            return;
        var version = Head.Version;
        await LoadAsync().ConfigureAwait(false);
        if (Head.Version != version)
            throw new OperationFailedException(Outcome.Unavailable, $"an earlier instance of {Name} has committed meanwhile");
    }

    private async Task RecoverAsync()
    {
        var persistenceId = hosted.PersistenceIdOf(id);
        var journal = await host.Journal.ReaderAsync(persistenceId).ConfigureAwait(false)
            ?? await host.Journal.WriterAsync(persistenceId).ConfigureAwait(false);
        _groups = host.Journal.Known!;
        Address = hosted.AddressOf(id, _groups);
        Journal = journal.Entities;

        if (_unsettledVersion is { } version)
            await journal.Transactions.SettleAsync(new RunRoot(Run: 0, persistenceId, version)).ConfigureAwait(false);
        _unsettledVersion = null;
        var start = await ReadStartAsync().ConfigureAwait(false);
        hosted.RequireOwnerOf(persistenceId, start);
        if (start.IsErasing)
        {
            // It would also erase the receipts of the next commits.
            await Journal.FinishErasuresAsync().ConfigureAwait(false);
            start = await ReadStartAsync().ConfigureAwait(false);
        }

        _lastEvent = await entity.RecoverAsync(journal, persistenceId, start).ConfigureAwait(false);
        InvariantViolation.Require(_lastEvent >= start.Highest, $"{Name} has recovered up to event {_lastEvent} of {start.Highest}");

        if (host.Indexes.Contains(hosted.Name))
            _indexer ??= new EntityIndexer([.. host.Indexes[hosted.Name]], _groups);
        _indexer?.OnRecovered(entity.HadEvents ? entity.Entity.Value : null);
        Head = start.Head;
        Erasure = start.Erasure;
        _highest = start.Highest;
        _writer = null;
        IsLoaded = true;
        Loaded?.Invoke(start.HasInbox);
    }

    private ValueTask<EntityStart> ReadStartAsync() =>
        _groups.ReadSettledStartAsync(Journal.Events, Address.PersistenceId, ShardKey, () => Terms);
}
