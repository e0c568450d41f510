using System.Buffers;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Failover;
using Actors.Persistence.Import;
using Actors.Persistence.IndexStore;
using Actors.Persistence.Moves;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The events and snapshots of all persistent actors, as a state machine.</summary>
/// <remarks>
/// The log of the group decides between writers: a write names the number of its first event, and only the next free number of its id is accepted. So of two actors with one id, one fails.
/// <para>
/// At the second level, a new journal keeps plugin ids apart, no offset is used twice after a restore or an accepted loss, deletions are
/// counted in <see cref="Removals"/>, parts that nothing refers to are removed early, and events can get <see cref="SkipMarks"/>.
/// At the third level, a command may have many writes, and events share rows: see <see cref="EventRows"/> and <see cref="EventLists"/>.
/// At the fourth level, a group can hold the <see cref="Roster"/>.
/// At the fifth level, only the events of busy ids and of long writes share rows, and <see cref="Subscriptions"/> keep deleted events.
/// At the sixth level, they keep them without a copy: see <see cref="KeptRange"/>. A subscription needs no renewal before a deletion.
/// An empty journal can also take the rows of a database: see <see cref="ImportCommand"/>.
/// At the seventh level, an import keeps <see cref="IdSummary.EventSum"/>, and can be discarded.
/// At the eighth level, it stores an <see cref="EntityCommit"/>, and has a backlog.
/// At the ninth level, a receipt can have a second id: see <see cref="EntityCommit.Alias"/>.
/// It also parks a parcel that kills processes, and erases entities: see <see cref="ParcelMarks"/> and <see cref="Erasures"/>.
/// At the tenth level, a commit has the rows of indexes: see <see cref="IndexedCommits"/>.
/// It also knows which erasures are not complete: see <see cref="ErasureLedger"/>.
/// It commits transactions, and can move: see <see cref="TransactionCommands"/> and <see cref="MoveState"/>.
/// </para>
/// </remarks>
[StateMachineName(MachineNames.Journal)]
internal sealed class JournalMachine
    : IStateMachine, IHasBaseLevel, ILossAware, IBackupAware, IKeepsDeletedData, INeedsNoGuard, IPrefetches, IHasBacklog, IRepeatsErasures
{
    public const int SecondLevel = 2;
    public const int ThirdLevel = 3;
    public const int FourthLevel = 4;
    public const int FifthLevel = 5;
    public const int SixthLevel = 6;
    public const int SeventhLevel = 7;
    public const int EighthLevel = 8;
    public const int NinthLevel = 9;
    public const int TenthLevel = 10;

    /// <summary>Only a restore or an accepted loss makes revisions this high: they continue at the microseconds since 1970.</summary>
    public const long RestoredFrom = 1_000_000_000_000_000;

    /// <summary>The end of the refusal of an unknown query. Replicas of the last release use the same words.</summary>
    public static readonly StoredRefusal UnknownQuery = new("is not a query of this version", TextPosition.End);

    /// <summary>The key of the change that each write publishes. Its content is the <see cref="Topics"/> of the write.</summary>
    public static readonly byte[] News = [];

    /// <summary>The bytes of events in one page. A larger event is a page of its own.</summary>
    public const int PageBytes = 60 << 10;

    /// <summary>The number of keys that one command removes, or one query looks up, at most. So none of them takes long.</summary>
    public const int MaxSteps = 2_000;

    /// <summary>The number of snapshots that one query reads at most. They are larger than other rows.</summary>
    private const int MaxSnapshotSteps = 100;

    public static readonly SnapshotRange AnySnapshot = new(0, long.MaxValue, DateTime.MinValue, DateTime.MaxValue);

    private readonly HeartbeatTable _heartbeats = new();

    public byte HighestLevel => TenthLevel;

    public byte BaseLevel => NinthLevel;

    public IBacklogRows Rows => new EntityBacklog();

    public bool AddsData(ReadOnlySpan<byte> command) => (JournalRequest)command[0] switch
    {
        JournalRequest.DeleteEvents or JournalRequest.DeleteSnapshots or JournalRequest.Found or JournalRequest.ChangeRoster => false,
        JournalRequest.Subscribe or JournalRequest.ExpireKeptEvents or JournalRequest.DropKeptEvents => false,
        JournalRequest.DiscardImport or JournalRequest.ChangeErasures or JournalRequest.SettleTransactions => false,
        JournalRequest.Move => command is [_, (byte)MoveStep.PutRows, ..],
        JournalRequest.ChangeIndex => command is not [_, (byte)IndexCommand.Drop, ..],
        JournalRequest.ChangeClaims => command is [_, (byte)ClaimStep.Take or (byte)ClaimStep.Add, ..],     // the first step decides
        _ => true,
    };

    /// <summary>Projections subscribe to an empty group too, and keys are claimed in it. Neither must keep a backup out.</summary>
    public bool IsData(byte[] key, IStateReader state) =>
        !key.AsSpan().SequenceEqual(JournalKeys.Subscriptions) && !IndexKeys.IsOfAllGroups(key);

    public PurgeStep? Purge(ReadOnlySpan<byte> cursor, ApplyContext context)
    {
        // The steps of the subscriptions come last. New erasures must not make their time begin again.
        var isAtEntities = cursor.Length != sizeof(long) || context.State.Level < NinthLevel;
        if (isAtEntities && (new Erasures(context).TryContinue() || Receipts.Purge(context.State)))
            return new PurgeStep(Point: null, Next: new byte[1]);
        return new Subscriptions(context).Purge(cursor);
    }

    public void Repeat(IReadOnlyList<ListedErasure> erasures, long time, ApplyContext context)
    {
        if (context.State.Level < TenthLevel)
            throw new CommandRejectedException($"erasures can be repeated from level {TenthLevel} on: upgrade all nodes of the journal");
        OnRestored(context);        // the subscriptions need their clock before the first deletion
        var work = new Erasures(context);
        foreach (var erasure in erasures)
            work.Repeat(erasure, time);
    }

    public string? WhyKept(ReadOnlySpan<byte> command, IStateReader state)
    {
        if (command is not [(byte)JournalRequest.DeleteEvents, ..] || state.Level < SixthLevel)
            return null;
        var holder = Subscriptions.In(state).Find(subscription => subscription.Count > 0)?.Subscriber.Projection;
        return holder is null ? null : $"a projection holds deleted events, so first run 'actors projections drop-deleted {holder} --yes'";
    }

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var reader = new ByteReader(command.ToArray());
        var answer = new ByteWriter();
        var request = (JournalRequest)reader.Byte();
        if (request is JournalRequest.Assemble)
        {
            reader = new ByteReader(Uploads.Take(context.State, Content.Read(ref reader)));
            request = (JournalRequest)reader.Byte();
        }

        MoveState.AdmitCommand(request, context.State);
        if (request is JournalRequest.Copy && context.State.Level >= TenthLevel)
        {
            MoveState.AdmitCopy(run: reader.Int64(), context.State);
            request = (JournalRequest)reader.Byte();
        }

        if (request is JournalRequest.DeleteEvents or JournalRequest.SaveSnapshot or JournalRequest.DeleteSnapshots or JournalRequest.Mark)
            ImportCommand.CountersUnlessImporting(context.State);

        var changedId = ChangesHistory(request) ? FirstBlockOf(reader) : default;
        switch (request)
        {
            case JournalRequest.Write: EventWrites.Apply(ref reader, context, answer, hasMany: false); break;
            case JournalRequest.WriteMany: EventWrites.Apply(ref reader, context, answer, hasMany: true); break;
            case JournalRequest.AddPart: answer.Int64(Uploads.Add(context, reader.Int64(), reader.Int32(), reader.Block().Span)); break;
            case JournalRequest.DeleteEvents: answer.Bool(EventDeletions.Apply(context, reader.Block(), reader.Int64())); break;
            case JournalRequest.SaveSnapshot:
                SaveSnapshot(context, reader.Block().Span, reader.Int64(), reader.Int64(), Content.Read(ref reader));
                break;
            case JournalRequest.DeleteSnapshots: answer.Bool(DeleteSnapshots(context, reader.Block().Span, ReadRange(ref reader))); break;
            case JournalRequest.Found:
                answer.Byte(Found(context.State, reader.Byte(), isSeparate: reader.Remaining > 0));
                AddImportPhase(context.State, answer);
                break;
            case JournalRequest.Skip: Skip(context, reader.Block().Span, reader.Int64()); break;
            case JournalRequest.Mark: SkipMarks.Apply(ref reader, context, answer); break;
            case JournalRequest.ChangeRoster when context.State.Level >= FourthLevel:
                Roster.Apply(RosterCommand.Read(ref reader), context);
                break;
            case JournalRequest.Subscribe when context.State.Level >= FifthLevel:
                answer.Bool(new Subscriptions(context).Subscribe(ref reader));
                break;
            case JournalRequest.ExpireKeptEvents when context.State.Level >= FifthLevel:
                answer.Int64(new Erasures(context).TryContinue() ? 0 : new Subscriptions(context).Expire());
                break;
            case JournalRequest.DropKeptEvents when context.State.Level >= SixthLevel:
                answer.Bool(new Subscriptions(context).Drop(reader.Text()));
                break;
            case JournalRequest.Import when context.State.Level >= SixthLevel: ImportCommand.Apply(ref reader, context, answer); break;
            case JournalRequest.DiscardImport when context.State.Level >= SeventhLevel: DiscardCommand.Apply(ref reader, context); break;
            case JournalRequest.CommitEntities when context.State.Level >= EighthLevel:
                new EntityCommits(context).Apply(ref reader, answer);
                break;
            case JournalRequest.MarkParcel when context.State.Level >= NinthLevel:
                answer.Byte((byte)ParcelMarks.Apply(ParcelMark.Decode(reader.Block()), context));
                break;
            case JournalRequest.NoteWaiter when context.State.Level >= NinthLevel:
                context.Publish(News, Topics.Encode([Topics.Waiters]));
                break;
            case JournalRequest.ChangeIndex when context.State.Level >= TenthLevel:
                new IndexCommands(context).Apply(ref reader, answer);
                break;
            case JournalRequest.ChangeClaims when context.State.Level >= TenthLevel: new Claims(context).Apply(ref reader, answer); break;
            case JournalRequest.CommitTransactions or JournalRequest.SettleTransactions when context.State.Level >= TenthLevel:
                new TransactionCommands(context).Apply(ref reader, answer);
                break;
            case JournalRequest.ChangeErasures when context.State.Level >= TenthLevel:
                ErasureLedger.Apply(ref reader, context, answer);
                break;
            case JournalRequest.Move when context.State.Level >= TenthLevel: MoveCommands.Apply(ref reader, context, answer); break;
            case JournalRequest.Move or JournalRequest.Copy or JournalRequest.ReadMove:
            case JournalRequest.CommitTransactions or JournalRequest.SettleTransactions or JournalRequest.ReadTransactions:
            case JournalRequest.ChangeIndex or JournalRequest.ChangeClaims or JournalRequest.ReadIndex:
            case JournalRequest.ChangeErasures or JournalRequest.ReadUpkeep or JournalRequest.ReadErasures:
            case JournalRequest.CommitEntities or JournalRequest.ReadEntity or JournalRequest.MarkParcel or JournalRequest.NoteWaiter:
            case JournalRequest.DiscardImport or JournalRequest.ReadSummariesWithSums:
            case JournalRequest.Import or JournalRequest.ReadImport or JournalRequest.ReadSummaries:
            case JournalRequest.ChangeRoster or JournalRequest.Subscribe or JournalRequest.ExpireKeptEvents:
            case JournalRequest.DropKeptEvents:
            case JournalRequest.ReadSlice or JournalRequest.HasKeptEvents or JournalRequest.ListHolders:
            case JournalRequest.IsSubscriptionAtRest or JournalRequest.ReadOwners or JournalRequest.ReadDeletions:
                throw new CommandRejectedException($"{request:D} is not a command of this version");
            default: throw new CommandRejectedException($"{request} is not a command of this version");
        }

        if (!changedId.IsEmpty)
            IndexedCommits.OnHistoryChanged(context, changedId.Span);
        reply.Write(answer.Written);
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        var reader = new ByteReader(query.ToArray());
        var answer = new ByteWriter();
        var request = (JournalRequest)reader.Byte();
        MoveState.AdmitQuery(request, state);
        switch (request)
        {
            case JournalRequest.ReadHighest: ReadHighest(ref reader, state, answer); break;
            case JournalRequest.ReadEvents: ReadEvents(ref reader, state, answer); break;
            case JournalRequest.ReadPart:
                answer.Raw(state.Get(JournalKeys.Part(reader.Int64(), reader.Int32()))
                    ?? throw new CommandRejectedException(Uploads.Deleted.Text));
                break;
            case JournalRequest.ReadSnapshot: ReadSnapshot(ref reader, state, answer); break;
            case JournalRequest.ReadAll: ReadAll(ref reader, state, answer); break;
            case JournalRequest.ReadSlice: ReadSlice(ref reader, state, answer); break;
            case JournalRequest.HasKeptEvents: answer.Bool(JournalUpkeep.HasKeptEventsIn(state)); break;
            case JournalRequest.ReadUpkeep: JournalUpkeep.Answer(state, answer); break;
            case JournalRequest.ReadErasures: ErasureLedger.Answer(ref reader, state, answer); break;
            case JournalRequest.IsSubscriptionAtRest: answer.Bool(Subscriptions.IsAtRest(Subscriber.Read(ref reader), state)); break;
            case JournalRequest.ReadIds: ReadIds(reader.Int64(), state, answer); break;
            case JournalRequest.ReadGroups:
                ReadLayout(state, answer);
                if (reader.Remaining > 0 && state.Level >= FourthLevel)
                    _heartbeats.Answer(RosterQuery.Read(ref reader), state).Write(answer);
                else
                    AddImportPhase(state, answer);
                break;
            case JournalRequest.ReadImport: ImportState.Answer(state, answer); break;
            case JournalRequest.ReadSummaries: IdSummary.Answer(ref reader, state, answer, withEventSums: false); break;
            case JournalRequest.ReadSummariesWithSums: IdSummary.Answer(ref reader, state, answer, withEventSums: true); break;
            case JournalRequest.ReadEntity: EntityQueries.Answer(ref reader, state, answer); break;
            case JournalRequest.ReadIndex: IndexQueries.Answer(ref reader, state, answer); break;
            case JournalRequest.ReadTransactions: TransactionRows.Answer(ref reader, state, answer); break;
            case JournalRequest.ReadMove: MovedRows.Answer(ref reader, state, answer); break;
            case JournalRequest.ReadOwners: StreamQueries.AnswerOwners(ref reader, state, answer); break;
            case JournalRequest.ReadLastErasures: StreamQueries.AnswerLastErasures(ref reader, state, answer); break;
            case JournalRequest.ReadDeletions: StreamQueries.AnswerDeletions(ref reader, state, answer); break;
            case JournalRequest.CountEvents: ScanQueries.AnswerCount(ref reader, state, answer); break;
            case JournalRequest.SplitScan: ScanQueries.AnswerSplit(ref reader, state, answer); break;
            case JournalRequest.ScanEvents: ScanQueries.AnswerPage(ref reader, state, answer); break;
            case JournalRequest.ListIds: Listings.Ids(ref reader, state, answer); break;
            case JournalRequest.ListSnapshots: Listings.Snapshots(ref reader, state, answer); break;
            case JournalRequest.ListHolders: Listings.Holders(state, answer); break;
            default: throw new CommandRejectedException($"{request} {UnknownQuery}");
        }

        reply.Write(answer.Written);
    }

    public QueryReads ReadsOf(ReadOnlySpan<byte> query) => (JournalRequest)(query.IsEmpty ? 0 : query[0]) switch
    {
        JournalRequest.ReadHighest or JournalRequest.ReadEvents or JournalRequest.ReadOwners => QueryReads.Lookup,
        JournalRequest.ReadSnapshot or JournalRequest.ReadPart or JournalRequest.ReadEntity => QueryReads.Lookup,
        JournalRequest.ReadTransactions => query is [_, (byte)TransactionQuery.Validate, ..] ? QueryReads.Lookup : QueryReads.Scan,
        JournalRequest.ReadIndex => IndexQueries.ReadsOf(query[1..]),
        JournalRequest.ReadAll or JournalRequest.ReadSlice or JournalRequest.ReadIds or JournalRequest.ReadMove => QueryReads.Scan,
        JournalRequest.ListIds or JournalRequest.ListSnapshots or JournalRequest.ReadDeletions => QueryReads.Scan,
        JournalRequest.ReadLastErasures => QueryReads.Scan,
        JournalRequest.CountEvents or JournalRequest.SplitScan or JournalRequest.ScanEvents => QueryReads.Scan,
        JournalRequest.ReadSummaries or JournalRequest.ReadSummariesWithSums or JournalRequest.ReadErasures => QueryReads.Scan,
        _ => QueryReads.InPlace,        // a few rows that all the others use too
    };

    // These queries use no field.
    public Prefetch PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state) =>
        stored => Query(query.Span, stored, new ArrayBufferWriter<byte>());

    /// <summary>Readers may have seen the places of lost events. So revisions jump as after a restore, and places follow.</summary>
    public void OnAcceptedLoss(ApplyContext context)
    {
        // Log time may be behind an earlier jump, because it leaves out the time in which the group was down.
        const long LeastJump = 1_000_000_000;
        var microseconds = (context.Timestamp - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        if (context.State.Level >= SecondLevel)
            context.ContinueFrom(Math.Max(microseconds, context.Index + LeastJump));
        if (context.State.Level >= FourthLevel)
            Roster.OnAcceptedLoss(context);
        OnRestoredAlone(context);
    }

    public void OnRestoredAlone(ApplyContext context)
    {
        IndexCatalog.DistrustClaims(context.State);
        MoveState.DistrustCopy(context.State);
    }

    public void OnRestored(ApplyContext context) => new Subscriptions(context, isRestored: true).Save();

    /// <summary>True when a page has no room for an item with <paramref name="next"/> bytes.</summary>
    public static bool IsFull(ByteWriter page, int next) => page.Length > 0 && page.Length + next > PageBytes;

    /// <summary>Removes all rows, except for these and the layout.</summary>
    public static void DeleteAllBut(IStateSpace state, params byte[][] keys)
    {
        byte[][] layout = [JournalKeys.Groups, JournalKeys.Separate, JournalKeys.BlocksFrom];
        var kept = layout.Concat(keys).Select(key => (Key: key, Row: state.Get(key))).Where(each => each.Row is not null).ToList();
        state.DeleteRange(JournalKeys.All.From, JournalKeys.All.To);
        kept.ForEach(each => state.Put(each.Key, each.Row!));
    }

    /// <summary>These commands begin with an id, and may change its history. <see cref="EventWrites"/> tells of its own ids.</summary>
    private static bool ChangesHistory(JournalRequest request) => request is JournalRequest.DeleteEvents or JournalRequest.SaveSnapshot
        or JournalRequest.DeleteSnapshots or JournalRequest.Skip or JournalRequest.Mark;

    private static ReadOnlyMemory<byte> FirstBlockOf(ByteReader copy) => copy.Block();

    private static void Skip(ApplyContext context, ReadOnlySpan<byte> id, long to)
    {
        var state = context.State;
        var known = IdRecord.Of(state, id);
        if (to <= (known?.Highest ?? 0))
            return;
        ImportCommand.CountersUnlessImporting(state);
        if (known is null)
            AddId(state, id);
        (known ?? IdRecord.New).ContinuedAt(to + 1).Save(state, id);
        context.Publish(News, Topics.Encode([Topics.NewIds, Topics.OfId(id)]));
    }

    /// <summary>The number of the journal's groups; 0 before it is founded. A journal with data and without the number has one group.</summary>
    private static byte GroupsOf(IStateReader state) => state.Get(JournalKeys.Groups) is [var count] ? count : (byte)Math.Min(1, JournalCounters.Of(state).Ids);

    public static byte Found(IStateSpace state, byte groups, bool isSeparate)
    {
        if (GroupsOf(state) > 0)
            return GroupsOf(state);
        state.Put(JournalKeys.Groups, [groups]);
        if (isSeparate && state.Level >= SecondLevel)
            state.Put(JournalKeys.Separate, []);
        return groups;
    }

    /// <summary>Answers with a <see cref="JournalLayout"/>.</summary>
    private static void ReadLayout(IStateReader state, ByteWriter answer)
    {
        answer.Byte(GroupsOf(state));
        answer.Byte((byte)state.Level);
        answer.Bool(state.Get(JournalKeys.Separate) is not null);
    }

    private static void AddImportPhase(IStateReader state, ByteWriter answer)
    {
        if (JournalCounters.Of(state).Import is not ImportPhase.None and var phase)
            answer.Byte((byte)phase);
    }

    /// <summary>An upload that broke off may hold a copy of what is deleted. Returns true when there may be more of them.</summary>
    public static bool RemoveForgottenParts(ApplyContext context)
        => context.State.Level >= SecondLevel && Uploads.RemoveForgotten(context);

    /// <summary>Stores a snapshot, in place of one with the same number.</summary>
    public static void SaveSnapshot(ApplyContext context, ReadOnlySpan<byte> id, long number, long time, Content content)
    {
        var state = context.State;
        var known = IdRecord.Of(state, id);
        if (known is null)
            AddId(state, id);
        var record = known ?? IdRecord.New;
        var key = JournalKeys.Snapshot(id, number);
        if (state.Get(key) is { } old)
            Uploads.Remove(state, SnapshotOf(key, old).Content);
        Uploads.Keep(state, content);
        var value = new ByteWriter();
        value.Int64(time);
        content.Write(value);
        state.Put(key, value.ToArray());
        (record with { Snapshot = Math.Max(record.Snapshot, number) }).Save(state, id);
        if (known is null)
            context.Publish(News, Topics.Encode([Topics.NewIds]));
    }

    /// <summary>Deletes snapshots. Returns true when there may be more to delete.</summary>
    public static bool DeleteSnapshots(ApplyContext context, ReadOnlySpan<byte> id, SnapshotRange range)
    {
        var state = context.State;
        HistoryChanges.OnSnapshotsDeleted(context, id, range);
        if (IdRecord.Of(state, id) is not { Snapshot: >= 0 } record)
            return false;
        var found = SnapshotsIn(state, id, range).Take(MaxSteps).ToList();
        foreach (var snapshot in found)
        {
            state.Delete(JournalKeys.Snapshot(id, snapshot.Number));
            Uploads.Remove(state, snapshot.Content);
        }

        if (found.Any(snapshot => snapshot.Number == record.Snapshot))
            (record with { Snapshot = SnapshotsIn(state, id, AnySnapshot).LastOrDefault()?.Number ?? -1 }).Save(state, id);
        return found.Count == MaxSteps || RemoveForgottenParts(context);
    }

    /// <summary>Reads the highest number of an id. If the query names a range of events, their first page follows.</summary>
    private static void ReadHighest(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var id = reader.Block();
        var record = IdRecord.Of(state, id.Span) ?? IdRecord.New;
        answer.Int64(record.Highest);
        if (reader.Remaining > 0)
            ReadPage(ref reader, state, id, record, answer);
    }

    private static void ReadEvents(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var id = reader.Block();
        ReadPage(ref reader, state, id, IdRecord.Of(state, id.Span) ?? IdRecord.New, answer);
    }

    /// <summary>Reads a page of an actor's events. The answer has the number at which the next page begins.</summary>
    private static void ReadPage(ref ByteReader reader, IStateReader state, ReadOnlyMemory<byte> id, IdRecord record, ByteWriter answer)
    {
        var (from, to, withSkipped) = (reader.Int64(), reader.Int64(), reader.Remaining > 0 && reader.Bool());
        ReadEventPage(state, id, Math.Max(from, record.Deleted + 1), Math.Min(to, record.Highest), withSkipped, answer);
    }

    /// <summary>As <see cref="ReadPage"/>, for numbers that are stored and not deleted.</summary>
    public static void ReadEventPage(IStateReader state, ReadOnlyMemory<byte> id, long from, long to, bool withSkipped, ByteWriter answer)
    {
        var number = from;
        using var rows = new EventCursor(state, id, to);
        var page = new ByteWriter();
        for (var step = 0; step < MaxSteps && number <= to; step++, number++)
        {
            if (rows.Get(number) is not { IsEmpty: false } stored)
                continue;
            if (!withSkipped && (SkipMarks.IsSkipped(stored) || ErasureMark.IsIn(stored)))
                continue;
            if (IsFull(page, stored.Length))
                break;
            page.Int64(number);
            page.Block(stored.Span);
        }

        answer.Int64(number);
        answer.Raw(page.Written);
    }

    /// <summary>Reads a page of all events, or of those with a tag, in the order of their places. The answer has the last place of all, and the place after which the next page begins.</summary>
    private static void ReadAll(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (tag, after, to) = (reader.Block(), reader.Int64(), reader.Int64());
        var slice = reader.Remaining > 0 ? new IdSlice(reader.Byte(), reader.Byte()) : default;
        var withErasures = reader.Remaining > 0 && reader.Bool();
        ReadList(state, tag, (after, to), slice, (Subscriptions.In(state), null), withErasures, answer);
    }

    /// <summary>As <see cref="ReadAll"/>, with the events that are kept for a subscriber. The answer also says if it misses any.</summary>
    private static void ReadSlice(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (subscriber, tag, after, to) = (Subscriber.Read(ref reader), reader.Block(), reader.Int64(), reader.Int64());
        ImportCommand.CountersUnlessImporting(state);
        var all = Subscriptions.In(state);
        var subscription = all.Find(each => each.Subscriber == subscriber);
        answer.Bool(subscription?.LastGone > after);
        var withErasures = reader.Remaining > 0 && reader.Bool();
        ReadList(state, tag, (after, to), subscriber.Slice, (all, subscription), withErasures, answer);
    }

    private static void ReadList(
        IStateReader state, ReadOnlyMemory<byte> tag, (long After, long To) places, IdSlice slice,
        (List<Subscription> All, Subscription? Own) subscriptions, bool withErasures, ByteWriter answer)
    {
        var (after, to) = places;
        var owner = subscriptions.Own;
        var filter = new KeptRangeFilter(state, subscriptions.All, owner);
        var (last, others) = (JournalCounters.Of(state).Events, 0);
        to = Removals.EndOfPage(state, tag.Span, after, Math.Min(to, last));
        var (page, seen) = (new ByteWriter(), Math.Max(after, to));
        var runs = new Dictionary<byte[], EventRows>(BytesComparer.Instance);      // a page often has several events of one run
        var wasAlone = false;       // most events of a list are stored alike
        var prefetch = state is StoredRows ahead ? new EventPrefetch(ahead, PageBytes) : null;
        var lookupsLeft = prefetch is not null || state.IsPrefetched ? EventPrefetch.MaxEvents : int.MaxValue;
        var live = EventLists.Between(state, tag, after, to);
        foreach (var listed in owner is null ? live : KeptEvents.Merge(live, state, owner, after, to))
        {
            var (place, number, id) = listed;
            if (!slice.Contains(id.Span) || filter.Hides(listed))
            {
                if (++others < MaxSteps)
                    continue;
                seen = place;
                break;
            }

            if (lookupsLeft-- == 0)
            {
                seen = place - 1;
                prefetch?.ReadAhead(tag, slice, seen, to);
                break;
            }

            if (prefetch is not null)
            {
                prefetch.Add(listed);
                continue;
            }

            var key = id.ToArray();
            var rows = runs.GetValueOrDefault(key, new EventRows(state, id));
            var stored = listed.Stored.IsEmpty ? rows.Get(number, ref wasAlone) : listed.Stored;
            runs[key] = rows;
            if (SkipMarks.IsSkipped(stored))
                continue;
            if (!withErasures && ErasureMark.IsIn(stored))
            {
                if (++others < MaxSteps)
                    continue;
                seen = place;
                break;
            }

            if (IsFull(page, stored.Length + id.Length))
            {
                seen = place - 1;
                break;
            }

            page.Block(id.Span);
            page.Int64(number);
            page.Block(stored.Span);
        }

        answer.Int64(last);
        answer.Int64(seen);
        answer.Raw(page.Written);
    }

    /// <summary>Reads a page of persistence ids, in the order in which they came.</summary>
    private static void ReadIds(long after, IStateReader state, ByteWriter answer)
    {
        var counters = JournalCounters.Of(state);
        MoveState.RequireAllData(counters.Move, state);
        var last = counters.Ids;
        answer.Int64(last);
        if (after >= last)
            return;
        foreach (var (_, id) in state.Scan(JournalKeys.IdPlace(after + 1), JournalKeys.IdPlace(last + 1)).Take(MaxSteps))
        {
            if (answer.Length + id.Length > PageBytes)
                break;
            answer.Block(id);
        }
    }

    /// <summary>Reads the newest of the snapshots in a range; nothing when there is none.</summary>
    /// <remarks>For a client that allows it, a long search ends early. The number at which it continues then follows.</remarks>
    private static void ReadSnapshot(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var id = reader.Block().Span;
        if (IdRecord.Of(state, id) is not { Snapshot: >= 0 } record)
            return;
        var range = ReadRange(ref reader);
        var stepsLeft = reader.Remaining > 0 ? MaxSnapshotSteps : int.MaxValue;
        var (key, next) = (JournalKeys.Snapshot(id, record.Snapshot), (long?)null);
        // Usually the newest one is wanted. The others need not be read then.
        var newest = SnapshotOf(key, state.Get(key)!) is var last && range.Contains(last) ? last : null;
        var ofAllTimes = range with { MinTime = AnySnapshot.MinTime, MaxTime = AnySnapshot.MaxTime };
        foreach (var snapshot in newest is null ? SnapshotsIn(state, id, ofAllTimes) : [])
        {
            if (stepsLeft-- == 0)
            {
                next = snapshot.Number;
                break;
            }

            newest = range.Contains(snapshot) ? snapshot : newest;
        }

        if (newest is not null)
        {
            answer.Int64(newest.Number);
            answer.Int64(newest.Time.Ticks);
            newest.Content.Write(answer);
        }

        if (next is { } number)
            answer.Int64(number);
    }

    private static IEnumerable<StoredSnapshot> SnapshotsIn(IStateReader state, ReadOnlySpan<byte> id, SnapshotRange range)
    {
        if (range.MinNumber > range.MaxNumber)
            return [];
        return state.Scan(JournalKeys.Snapshot(id, range.MinNumber), [.. JournalKeys.Snapshot(id, range.MaxNumber), 0])
            .Select(pair => SnapshotOf(pair.Key, pair.Value))
            .Where(range.Contains);
    }

    private static StoredSnapshot SnapshotOf(byte[] key, byte[] value)
    {
        var reader = new ByteReader(value);
        return new StoredSnapshot(JournalKeys.NumberOf(key), new DateTime(reader.Int64(), DateTimeKind.Utc), Content.Read(ref reader));
    }

    private static SnapshotRange ReadRange(ref ByteReader reader) => new(reader.Int64(), reader.Int64(), new DateTime(reader.Int64(), DateTimeKind.Utc), new DateTime(reader.Int64(), DateTimeKind.Utc));

    public static void AddId(IStateSpace state, ReadOnlySpan<byte> id)
    {
        var counters = JournalCounters.Of(state);
        counters = counters with { Ids = counters.Ids + 1 };
        counters.Save(state);
        state.Put(JournalKeys.IdPlace(counters.Ids), id.ToArray());
    }
}
