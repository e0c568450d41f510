using System.Text;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>What an entity reads before its events.</summary>
/// <param name="Deleted">Events up to this number are deleted.</param>
/// <param name="OrdinarySnapshot">The highest number of an ordinary actor's snapshot; -1 for none.</param>
/// <param name="Skipped">The number of events that an operator has skipped.</param>
internal sealed record EntityStart(EntityHead Head, long Highest, long Deleted, long OrdinarySnapshot, long Skipped)
{
    public bool HasInbox { get; init; }

    public EntitySnapshot? Snapshot { get; init; }

    /// <summary>The number of the last <see cref="ErasureMark"/>; 0 for none. The history begins after it.</summary>
    public long Erasure { get; init; }

    /// <summary>True while rows from before that mark are left.</summary>
    public bool IsErasing { get; init; }

    /// <summary>Null unless the query has named a shard, and the class has taken part in transactions.</summary>
    public Leftovers? Leftovers { get; init; }

    /// <summary>A recovery usually replays the events after this one.</summary>
    public long ReplaysAfter => Math.Max(Deleted, Snapshot?.Number ?? 0);

    public static EntityStart Decode(ReadOnlyMemory<byte> bytes)
    {
        var answer = new ByteReader(bytes);
        return new EntityStart(EntityHead.Read(ref answer), answer.Int64(), answer.Int64(), answer.Int64(), answer.Int64())
        {
            HasInbox = answer.Bool(),
            Snapshot = answer.Block() is { IsEmpty: false } snapshot ? EntitySnapshot.Decode(snapshot) : null,
            Erasure = answer.Remaining > 0 ? answer.Int64() : 0,
            IsErasing = answer.Remaining > 0 && answer.Bool(),
            Leftovers = answer.Remaining > 0 ? Leftovers.Read(ref answer) : null,
        };
    }
}

/// <param name="Version">The entity's version at the look-up.</param>
/// <param name="Answer">Empty without a receipt.</param>
internal readonly record struct ReceiptLookup(long Version, bool MayBeForgotten, ReadOnlyMemory<byte> Answer);

internal sealed record InboxItem(long Number, WaitingRow Row)
{
    public Parcel Parcel { get; } = Parcel.Decode(Row.Command);

    /// <summary>The tokens of the handler's asks derive from it. It stays when an operator runs a parked parcel again.</summary>
    public RequestId Id => Parcel.FirstId ?? new RequestId(Row.Time, (ulong)Number);
}

/// <param name="Cursor">The next page begins after it.</param>
internal readonly record struct DueEntity(string Id, byte[] Cursor);

internal readonly record struct Page<T>(List<T> Items, bool HasMore);

/// <summary>Reads and writes the rows of entities in one group.</summary>
internal sealed class EntityJournal(JournalClient journal)
{
    private readonly WriteBatches _batches = new(journal.SubmitAsync, journal.Time);
    private volatile bool _hasLevel;

    public JournalClient Events => journal;

    /// <summary>A leader of the last release keeps its group below the level while a node is missing.</summary>
    /// <exception cref="OperationFailedException">The group is below the level, or does not answer.</exception>
    public async ValueTask RequireLevelAsync()
    {
        if (await HasLevelAsync().ConfigureAwait(false))
            return;

        // A new group answers queries before it has its level, but gets that level before its first command.
        await journal.ProbeAsync(journal.Patience).ConfigureAwait(false);
        if (!await HasLevelAsync().ConfigureAwait(false))
        {
            throw new OperationFailedException(
                Outcome.Unavailable, $"an Entity needs level 9 of group '{journal.Group.Id}': run {VersionNames.Own} on all its nodes");
        }

        async ValueTask<bool> HasLevelAsync()
        {
            // A level never falls.
            if (!_hasLevel && (await journal.LayoutAsync().ConfigureAwait(false)).Level >= JournalMachine.NinthLevel)
                _hasLevel = true;
            return _hasLevel;
        }
    }

    /// <exception cref="OperationFailedException">Nothing was stored, or with the outcome Unknown, perhaps all.</exception>
    public async Task<(CommitResult Result, long Version)> CommitAsync(string id, EntityCommit commit)
    {
        const int LengthAt = 1;
        var command = new ByteWriter(256 + commit.Events.Length + commit.Answer.Length);
        command.Byte((byte)JournalRequest.CommitEntities);
        command.Int32(0);
        commit.Write(command);
        command.SetInt32(LengthAt, command.Length - LengthAt - sizeof(int));
        _batches.SyncsSlowly = journal.SyncsSlowly;
        var answer = new ByteReader(await _batches.SubmitAsync(id, command).ConfigureAwait(false));
        return ((CommitResult)answer.Byte(), answer.Int64());
    }

    /// <exception cref="OperationFailedException">Nothing was stored, or with the outcome Unknown, perhaps all.</exception>
    public async Task<MarkResult> MarkAsync(ParcelMark mark)
    {
        var command = JournalClient.Begin(JournalRequest.MarkParcel);
        command.Block(mark.Encode());
        return (MarkResult)(await journal.SubmitAsync(command).ConfigureAwait(false)).Span[0];
    }

    public async Task<EntityStart> ReadStartAsync(string id, TermKey? shard = null)
    {
        var query = Begin(EntityQuery.Start, id);
        shard?.Write(query);
        return EntityStart.Decode(await journal.QueryAsync(query).ConfigureAwait(false));
    }

    public async Task<ReceiptLookup> FindReceiptAsync(string id, RequestId request)
    {
        for (var receipt = new ByteWriter(); ;)
        {
            var query = Begin(EntityQuery.Receipt, id);
            query.Block(request.Encode());
            query.Int32(receipt.Length);
            var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
            var lookup = new ReceiptLookup(answer.Int64(), answer.Bool(), Answer: default);
            var length = answer.Int32();
            receipt.Raw(answer.Block().Span);
            if (receipt.Length >= length)
                return lookup with { Answer = receipt.Memory[..length] };
        }
    }

    public async Task<(long Version, Page<InboxItem> Page)> ReadInboxAsync(string id, long after)
    {
        var query = Begin(EntityQuery.Inbox, id);
        query.Int64(after);
        var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
        return (answer.Int64(), ReadPage(ref answer, (key, row) => new InboxItem(JournalKeys.NumberOf(key), WaitingRow.Decode(row))));
    }

    /// <param name="list">See <see cref="DueList.PrefixOf"/>.</param>
    public async Task<Page<DueEntity>> ReadDueAsync(byte[] list, byte[] after)
    {
        var query = Begin(EntityQuery.Due, list);
        query.Block(after);
        var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
        return ReadPage(ref answer, (key, id) => new DueEntity(Encoding.UTF8.GetString(id), key[list.Length..]));
    }

    /// <summary>Null when no handler may claim an effect of the entity now.</summary>
    public async Task<EffectOffer?> FindEffectAsync(string id)
    {
        var answer = new ByteReader(await journal.QueryAsync(Begin(EntityQuery.Effect, id)).ConfigureAwait(false));
        if (answer.Remaining == 0)
            return null;
        var note = EffectNote.Decode(answer.Block().ToArray());
        return new EffectOffer(answer.Int64(), note.Id, answer.Int32(), answer.Block().ToArray()) { Key = note.Key, Trace = note.Trace };
    }

    /// <inheritdoc cref="WaitingItems.Of" path="/param"/>
    public async Task<List<WaitingItem>> ReadWaitingAsync(string id, IReadOnlyList<IdFormat> targets)
    {
        for (List<WaitingItem> items = []; ;)
        {
            var query = Begin(EntityQuery.Waiting, id);
            WaitingItems.WriteTargets(query, targets);
            query.Int32(items.Count);
            var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
            var page = ReadPage(ref answer, (key, row) => new WaitingItem(Encoding.UTF8.GetString(key), WaitingRow.Decode(row)));
            items.AddRange(page.Items);
            if (!page.HasMore)
                return items;
        }
    }

    /// <summary>Ends when the group has no unfinished erasure. Each node also does this once a minute.</summary>
    public Task FinishErasuresAsync() => journal.ExpireKeptEventsAsync(limit: TimeSpan.Zero);

    /// <summary>True while a message, a timer or an effect of the id waits.</summary>
    public async Task<bool> HasBacklogAsync(string id) =>
        (await journal.QueryAsync(Begin(EntityQuery.HasBacklog, id)).ConfigureAwait(false)).Span is [1];

    private static ByteWriter Begin(EntityQuery kind, string id) => Begin(kind, Encoding.UTF8.GetBytes(id));

    private static ByteWriter Begin(EntityQuery kind, byte[] subject)
    {
        var query = JournalClient.Begin(JournalRequest.ReadEntity);
        query.Byte((byte)kind);
        query.Block(subject);
        return query;
    }

    public static Page<T> ReadPage<T>(ref ByteReader answer, Func<byte[], byte[], T> read)
    {
        var page = new Page<T>([], HasMore: answer.Bool());
        while (answer.Remaining > 0)
            page.Items.Add(read(answer.Block().ToArray(), answer.Block().ToArray()));
        return page;
    }
}
