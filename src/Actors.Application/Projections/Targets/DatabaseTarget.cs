using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Actors.Hosting.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>The database of a <see cref="DatabaseProjection"/>. One transaction has the changes of a batch and their offset.</summary>
/// <remarks>It never relies on the count of changed rows, which <c>SET NOCOUNT ON</c> and triggers falsify.</remarks>
internal sealed class DatabaseTarget(
    DbDataSource database,
    Func<IReadOnlyList<EventEnvelope>, DbTransaction, CancellationToken, Task> handle,
    Func<DbTransaction, CancellationToken, Task> clear,
    Func<Exception, bool> isTransient) : IProjectionTarget
{
    private const string Row = "projection = @projection AND slice = @slice";
    private const string Probe = "SELECT fence FROM actors_projections WHERE 1 = 0";
    private const string Fence = $"UPDATE actors_projections SET fence = @fence WHERE {Row}";
    private const string Read = $"SELECT reached FROM actors_projections WHERE {Row} AND fence = @fence";
    private const string ReadUnfenced = $"SELECT reached FROM actors_projections WHERE {Row}";
    private const string DeleteOthers = "DELETE FROM actors_projections WHERE projection = @projection AND slice <> @slice";

    // Another fence becomes -1 until the rollback. So the row has the next fence only if this very statement has advanced it.
    private const string Advance = $"""
        UPDATE actors_projections
        SET reached = CASE WHEN fence = @fence THEN @reached ELSE reached END, fence = CASE WHEN fence = @fence THEN fence + 1 ELSE -1 END
        WHERE {Row}
        """;

    private const string Insert =
        "INSERT INTO actors_projections (projection, slice, fence, reached) VALUES (@projection, @slice, @fence, '')";

    private const string Create = """
        CREATE TABLE actors_projections (
          projection varchar(64) NOT NULL, slice int NOT NULL, fence bigint NOT NULL, reached varchar(1400) NOT NULL,
          PRIMARY KEY (projection, slice))
        """;

    // For each slice. A time-out is transient, but a batch of the same size may cause it again.
    private readonly int?[] _mostEvents = new int?[ProjectionControl.MaxSlices];

    public async Task<string> OpenAsync(SliceFence fence, CancellationToken stop)
    {
        try
        {
            await TransactAsync(transaction => ExecuteAsync(transaction, Probe, fence, "", stop), stop).ConfigureAwait(false);
        }
        catch (DbException e) when (!TransientFailures.Include(e))
        {
            // Only now, because the application may lack the right to create tables.
            await TransactAsync(transaction => ExecuteAsync(transaction, Create, fence, "", stop), stop).ConfigureAwait(false);
        }

        string? offset = null;
        await TransactAsync(async transaction =>
        {
            await ExecuteAsync(transaction, Fence, fence, "", stop).ConfigureAwait(false);
            offset = await ReadOffsetAsync(transaction, fence, stop).ConfigureAwait(false);
            if (offset is null)
                await ExecuteAsync(transaction, Insert, fence, "", stop).ConfigureAwait(false);
        }, stop).ConfigureAwait(false);
        return offset ?? "";
    }

    // A transaction would make it wait for the slice in SQLite.
    public async Task<string> ReadOffsetAsync(string projection, int slice, CancellationToken stop)
    {
        var connection = await database.OpenConnectionAsync(stop).ConfigureAwait(false);
        await using var closing = connection.ConfigureAwait(false);
        using var command = CommandOf(connection, ReadUnfenced, new SliceFence(projection, slice, 0), "");
        return (string?)await command.ExecuteScalarAsync(stop).ConfigureAwait(false) ?? "";
    }

    public async Task<int> CommitAsync(SliceFence fence, IReadOnlyList<PendingEvent> events, CancellationToken stop)
    {
        var (most, hasBegun) = (_mostEvents[fence.Slice], false);
        events = events.Count > most ? [.. events.Take(most.Value)] : events;
        try
        {
            await TransactAsync(async transaction =>
            {
                hasBegun = true;
                if (events.SelectMany(pending => pending.Envelopes).ToList() is [_, ..] envelopes)
                    await handle(envelopes, transaction, stop).ConfigureAwait(false);

                // This comes last, so that it fails if the handler has hidden an error. PostgreSQL's COMMIT would roll back silently.
                await AdvanceAsync(transaction, fence, events[^1].OffsetText, stop).ConfigureAwait(false);
            }, stop).ConfigureAwait(false);
            if (events.Count == most)
                _mostEvents[fence.Slice] = most + 1 + (most / 16);
            return events.Count;
        }
        catch (Exception e) when (hasBegun)
        {
            // A lost fence is never the event's fault, whatever the projection says.
            if (e is not OperationFailedException { Outcome: Outcome.Unavailable } && !isTransient(e))
                throw new EventFailedException(e);
            if (events.Count > 1)
                _mostEvents[fence.Slice] = events.Count / 2;
            throw;
        }
    }

    public Task CommitOffsetAsync(SliceFence fence, string offset, CancellationToken stop) =>
        TransactAsync(transaction => AdvanceAsync(transaction, fence, offset, stop), stop);

    public Task ClearAsync(SliceFence fence, CancellationToken stop) => TransactAsync(async transaction =>
    {
        await ExecuteAsync(transaction, DeleteOthers, fence, "", stop).ConfigureAwait(false);
        await clear(transaction, stop).ConfigureAwait(false);
        await AdvanceAsync(transaction, fence, "", stop).ConfigureAwait(false);
    }, stop);

    /// <returns>Null unless the slice has a row with this fence.</returns>
    private static async Task<string?> ReadOffsetAsync(DbTransaction transaction, SliceFence fence, CancellationToken stop)
    {
        using var command = CommandOf(transaction, Read, fence, "");
        return (string?)await command.ExecuteScalarAsync(stop).ConfigureAwait(false);
    }

    private static async Task AdvanceAsync(DbTransaction transaction, SliceFence fence, string offset, CancellationToken stop)
    {
        await ExecuteAsync(transaction, Advance, fence, offset, stop).ConfigureAwait(false);
        if (await ReadOffsetAsync(transaction, fence.Next, stop).ConfigureAwait(false) is null)
            throw new OperationFailedException(Outcome.Unavailable, ProjectedState.Fenced.Text);
    }

    private static async Task ExecuteAsync(DbTransaction transaction, string sql, SliceFence fence, string offset, CancellationToken stop)
    {
        using var command = CommandOf(transaction, sql, fence, offset);
        await command.ExecuteNonQueryAsync(stop).ConfigureAwait(false);
    }

    private static DbCommand CommandOf(DbTransaction transaction, string sql, SliceFence fence, string offset)
    {
        var connection = transaction.Connection ?? throw new InvalidOperationException("a projection must not end its transaction");
        var command = CommandOf(connection, sql, fence, offset);
        command.Transaction = transaction;
        return command;
    }

    [SuppressMessage("Security", "CA2100:Review SQL queries for security vulnerabilities", Justification = "All texts are constants.")]
    private static DbCommand CommandOf(DbConnection connection, string sql, SliceFence fence, string offset)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        Add("@projection", fence.Projection);
        Add("@slice", fence.Slice);
        Add("@fence", fence.Number);
        Add("@reached", offset);
        return command;

        void Add(string name, object value)
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value);
            command.Parameters.Add(parameter);
        }
    }

    private async Task TransactAsync(Func<DbTransaction, Task> work, CancellationToken stop)
    {
        var connection = await database.OpenConnectionAsync(stop).ConfigureAwait(false);
        await using var closing = connection.ConfigureAwait(false);
        var transaction = await connection.BeginTransactionAsync(stop).ConfigureAwait(false);
        await using var rollback = transaction.ConfigureAwait(false);
        await work(transaction).ConfigureAwait(false);
        await transaction.CommitAsync(stop).ConfigureAwait(false);
    }
}
