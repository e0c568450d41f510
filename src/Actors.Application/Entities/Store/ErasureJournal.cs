using Actors.Persistence.Moves;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>What the ledger has of the last erasure of one entity.</summary>
/// <param name="Open">Null when no node's file has the data any more.</param>
internal sealed record ErasureProgress(DateTimeOffset Time, DateTimeOffset CompletedAt, bool IsListed, OpenErasure? Open);

/// <summary>Reads and changes the <see cref="ErasureLedger"/> of one group.</summary>
/// <remarks>Each failure is an <see cref="OperationFailedException"/>.</remarks>
internal sealed class ErasureJournal(JournalClient journal)
{
    public string Group => journal.Group.Id.Value;

    public EntityJournal Entities => journal.Entities;

    /// <summary>The oldest first. Before that, it adds those of earlier levels.</summary>
    public async Task<List<OpenErasure>> ReadOpenAsync()
    {
        List<OpenErasure> open = [];
        if (!await SearchAsync().ConfigureAwait(false))
            return open;
        while (true)
        {
            var query = Query(ErasureStep.ReadOpen);
            query.Int64(open.LastOrDefault()?.Time ?? 0);
            query.Text(open.LastOrDefault()?.Id ?? "");
            var page = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
            if (page.Remaining == 0)
                return open;
            while (page.Remaining > 0)
                open.Add(OpenErasure.Read(ref page));
        }
    }

    /// <summary>Adds the erasures of earlier levels to the ledger. False when there is nothing to do about any erasure.</summary>
    public async Task<bool> SearchAsync()
    {
        var upkeep = await journal.ReadUpkeepAsync().ConfigureAwait(false);
        for (var hasMore = upkeep.NeedsSearch; hasMore;)
            hasMore = await journal.SubmitAsync(Command(ErasureStep.Search)).ConfigureAwait(false) is { Span: [1] };
        return upkeep.OldestErasure is not null;
    }

    /// <summary>The groups that had this one's entities before moves.</summary>
    public async Task<FormerGroup[]> ReadFormerGroupsAsync() =>
        (await MovingGroup.StatusAsync(journal).ConfigureAwait(false)).State.Origin?.Groups ?? [];

    /// <summary>Some of them; none at the end.</summary>
    /// <param name="after">The last id of the page before. Without it, each page would pass the deleted rows of all earlier ones.</param>
    public async Task<ListedErasure[]> ReadUnlistedAsync(string after)
    {
        var query = Query(ErasureStep.ReadUnlisted);
        query.Text(after);
        var answer = new ByteReader(await journal.TryQueryAsync(query).ConfigureAwait(false) ?? new byte[4]);
        return ListedErasure.ReadAll(ref answer);
    }

    /// <summary>Null unless the ledger has an erasure of this id.</summary>
    public async Task<ErasureProgress?> ReadAsync(string id)
    {
        var query = Query(ErasureStep.ReadOfEntity);
        query.Text(id);
        var answer = new ByteReader(await journal.TryQueryAsync(query).ConfigureAwait(false) ?? default);
        if (answer.Remaining == 0)
            return null;
        return new ErasureProgress(
            Time: DateTimeOffset.FromUnixTimeMilliseconds(answer.Int64()),
            CompletedAt: DateTimeOffset.FromUnixTimeMilliseconds(answer.Int64()),
            IsListed: answer.Bool(),
            Open: answer.Remaining > 0 ? OpenErasure.Read(ref answer) : null);
    }

    /// <summary>True when the answer to another entity from before that time is left.</summary>
    public async Task<bool> HasAnswersToEntitiesAsync(long before)
    {
        var after = ReadOnlyMemory<byte>.Empty;
        do
        {
            var query = Query(ErasureStep.HasAnswersToEntities);
            query.Int64(before);
            query.Block(after.Span);
            var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
            if (answer.Bool())
                return true;
            after = answer.Block();
        }
        while (!after.IsEmpty);
        return false;
    }

    public Task NoteListedAsync(ListedErasure[] erasures)
    {
        var command = Command(ErasureStep.NoteListed);
        ListedErasure.WriteAll(command, erasures);
        return journal.SubmitAsync(command);
    }

    /// <summary>See <see cref="Receipts.Release"/>.</summary>
    public async Task ReleaseReceiptsAsync(long callsBefore, long asksBefore)
    {
        var after = ReadOnlyMemory<byte>.Empty;
        do
        {
            var command = Command(ErasureStep.ReleaseReceipts);
            command.Int64(callsBefore);
            command.Int64(asksBefore);
            command.Block(after.Span);
            after = await journal.SubmitAsync(command).ConfigureAwait(false);
        }
        while (!after.IsEmpty);
    }

    public async Task CompleteAsync(IEnumerable<OpenErasure> erasures)
    {
        foreach (var some in erasures.Chunk(ListedErasure.PerCommand))
        {
            var command = Command(ErasureStep.Complete);
            Array.ForEach(some, erasure => erasure.Write(command));
            await journal.SubmitAsync(command).ConfigureAwait(false);
        }
    }

    private static ByteWriter Query(ErasureStep step)
    {
        var query = JournalClient.Begin(JournalRequest.ReadErasures);
        query.Byte((byte)step);
        return query;
    }

    private ByteWriter Command(ErasureStep step)
    {
        var command = JournalClient.Begin(JournalRequest.ChangeErasures);
        command.Byte((byte)step);
        command.Int64(journal.Time.GetUtcNow().ToUnixTimeMilliseconds());
        return command;
    }
}
