using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Wire;

namespace Actors.Persistence.IndexStore;

/// <summary>What one group says of its indexes.</summary>
/// <param name="Index">Null where the index is not declared.</param>
/// <param name="LacksRows">True when it is not declared, although the group has ids of its class.</param>
/// <param name="Ids">The number of the group's ids, of all classes.</param>
internal sealed record IndexStatus(IndexCatalog Catalog, IndexState? Index, bool LacksRows, long Ids);

/// <summary>One persistence id, as it was at one moment.</summary>
/// <param name="Listed">Its rows in the index, with hashes of their values; null for none.</param>
/// <param name="Events">The first events after <see cref="EntityStart.ReplaysAfter"/>; null when they need a read of their own.</param>
internal sealed record StoredHistory(string PersistenceId, EntityStart Start, RowSet? Listed, EventPage? Events);

/// <summary>Reads and writes the indexes of one group. Each call but the first needs the tenth level.</summary>
internal sealed class IndexJournal(JournalClient journal)
{
    /// <summary>The rows of one command of the builder. More would delay the commits of entities.</summary>
    private const int BuildBytes = 48 << 10;

    private readonly WriteBatches _claims = new(journal.SubmitAsync, journal.Time);
    private volatile bool _hasLevel;

    public async ValueTask<bool> HasLevelAsync()
    {
        if (!_hasLevel)
            _hasLevel = (await journal.LayoutAsync().ConfigureAwait(false)).Level >= JournalMachine.TenthLevel;
        return _hasLevel;
    }

    public async Task<IndexAnswer> ReadAsync(IndexDefinition index, IndexRead read)
    {
        var query = Begin(IndexQuery.Read, index.Id, index.IdPrefix);
        read.Write(query);
        return IndexAnswer.Decode(await journal.QueryAsync(query).ConfigureAwait(false));
    }

    /// <param name="index">Null reads only the catalog.</param>
    public async Task<IndexStatus> StatusAsync(IndexDefinition? index)
    {
        var answer =
            new ByteReader(await journal.QueryAsync(Begin(IndexQuery.Status, index?.Id ?? 0, index?.IdPrefix)).ConfigureAwait(false));
        var catalog = IndexCatalog.Decode(answer.Block());
        return new IndexStatus(catalog, catalog.Find(index?.Id ?? 0), LacksRows: answer.Bool(), Ids: answer.Int64());
    }

    /// <param name="from">The first persistence id that the page may have.</param>
    public async Task<Page<StoredHistory>> ReadHistoriesAsync(IndexDefinition index, byte[] from, int limit = int.MaxValue)
    {
        var query = Begin(IndexQuery.Histories, index.Id, index.IdPrefix);
        query.Block(from);
        query.Int32(limit);
        var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
        var page = new Page<StoredHistory>([], HasMore: answer.Bool());
        while (answer.Remaining > 0)
        {
            var id = answer.Text();
            var start = EntityStart.Decode(answer.Block());
            var listed = answer.Block() is { IsEmpty: false } set ? RowSet.Decode(set) : null;
            var events = new ByteReader(answer.Block());
            page.Items.Add(new StoredHistory(id, start, listed, events.Remaining > 0 ? JournalClient.ReadPage(id, ref events) : null));
        }

        return page;
    }

    /// <summary>The persistence ids in one state, each with the text of its failure.</summary>
    public Task<Page<(byte[] Id, string Failure)>> ReadMarksAsync(IndexState index, RowsState state, byte[] from) =>
        ReadRowsAsync(IndexKeys.Marks(index.Number, state), from, (id, failure) => (id, Encoding.UTF8.GetString(failure)));

    /// <summary>The claims of the same key, from one owner on.</summary>
    public Task<Page<Claim>> ReadClaimsAsync(Claim claim, byte[] from) =>
        ReadRowsAsync(claim.Prefix, from, (owner, row) => (claim with { Owner = owner }).With(row));

    /// <summary>The oldest reviews.</summary>
    public Task<Page<Claim>> ReadReviewsAsync(long index) =>
        ReadRowsAsync(IndexKeys.Reviews(index), from: [], (key, _) => Claim.OfReview(index, key));

    public async Task<ClaimResult> TakeStepAsync(ClaimStep step, Claim claim)
    {
        var command = JournalClient.Begin(JournalRequest.ChangeClaims);
        command.Byte((byte)step);
        claim.Write(command);
        _claims.SyncsSlowly = journal.SyncsSlowly;
        return (ClaimResult)(await _claims.SubmitAsync(id: "", command).ConfigureAwait(false)).Span[0];
    }

    public Task DeclareAsync(IndexDefinition index, long code, long epoch) => ChangeAsync(IndexCommand.Declare, index, command =>
    {
        command.Block(index.Encode());
        command.Int64(code);
        command.Int64(epoch);
    });

    public Task RefreshAsync(IndexDefinition index, long code) => ChangeAsync(IndexCommand.Refresh, index, command => command.Int64(code));

    /// <summary>False when the entity has not failed.</summary>
    public Task<bool> LeaveOutAsync(IndexDefinition index, string id) =>
        ChangeAsync(IndexCommand.LeaveOut, index, command => command.Text(id));

    public Task DropAsync(IndexDefinition index) => ChangeAsync(IndexCommand.Drop, index, _ => { });

    /// <summary>False when another walk has begun, or another builder has taken the step.</summary>
    /// <param name="step">Null for repairs.</param>
    public async Task<bool> BuildAsync(IndexState index, List<BuiltRows> entities, WalkStep? step)
    {
        var rows = new ByteWriter();
        var count = 0;
        foreach (var entity in entities)
        {
            if (rows.Length > BuildBytes && !await SendAsync(last: null).ConfigureAwait(false))
                return false;
            rows.Block(entity.PersistenceId);
            rows.Int64(entity.Version);
            rows.Block(entity.Set.Encode().Span);
            count++;
        }

        return await SendAsync(step).ConfigureAwait(false);

        Task<bool> SendAsync(WalkStep? last) => ChangeAsync(IndexCommand.Build, index.Definition, command =>
        {
            command.Int64(index.Generation);
            command.Int32(count);
            command.Raw(rows.Written);
            rows.Truncate(0);
            count = 0;
            if (last is null)
                return;
            command.Block(last.From);
            command.Block(last.To);
            command.Int32(last.Ids);
        });
    }

    private static ByteWriter Begin(IndexQuery kind, long index, ReadOnlySpan<byte> prefix)
    {
        var query = JournalClient.Begin(JournalRequest.ReadIndex);
        query.Byte((byte)kind);
        query.Int64(index);
        query.Block(prefix);
        return query;
    }

    private async Task<Page<T>> ReadRowsAsync<T>(byte[] prefix, byte[] from, Func<byte[], byte[], T> read)
    {
        var query = Begin(IndexQuery.Rows, index: 0, prefix);
        query.Block(from);
        var answer = new ByteReader(await journal.QueryAsync(query).ConfigureAwait(false));
        return EntityJournal.ReadPage(ref answer, (key, value) => read(key[prefix.Length..], value));
    }

    private async Task<bool> ChangeAsync(IndexCommand kind, IndexDefinition index, Action<ByteWriter> write)
    {
        var command = JournalClient.Begin(JournalRequest.ChangeIndex);
        command.Byte((byte)kind);
        command.Int64(index.Id);
        write(command);
        return (await journal.SubmitAsync(command).ConfigureAwait(false)).Span is [1];
    }
}
