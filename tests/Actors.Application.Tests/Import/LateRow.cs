using Actors.Persistence.Import;

namespace Actors.Application.Tests;

/// <summary>An event that has its ordering, and commits later or never. It has no serializer's id, like the rows of old plugins.</summary>
internal static class LateRow
{
    /// <returns>Commits for true, and rolls back for false.</returns>
    public static async Task<Func<bool, Task>> BeginAsync(TestDatabase database, SqlTable table, string id, long number)
    {
        string[] keys = ["deleted", "persistence-id", "sequence-number", "created", "manifest", "message"];
        var columns = string.Join(", ", keys.Select(key => table[key]));
        var bytes = database.Mapping == "postgresql" ? @"'\x2a07'" : "X'2a07'";
        var values = $"false, '{id}', {number}, {new DateTime(2021, 3, 4).Ticks}, 'System.Byte[]', {bytes}";
        var insert = $"INSERT INTO {table.Name} ({columns}) VALUES ({values})";

        // SQLite has one writer at a time. So the row leaves a gap, and comes back to it.
        if (database.IsSqlite)
        {
            var ordering = await database.ExecuteAsync(
                $"BEGIN; {insert}; DELETE FROM {table.Name} WHERE rowid = last_insert_rowid(); COMMIT; SELECT last_insert_rowid()");
            var again = $"INSERT INTO {table.Name} ({table["ordering"]}, {columns}) VALUES ({ordering}, {values})";
            return commits => commits ? database.ExecuteAsync(again) : Task.CompletedTask;
        }

        var connection = await database.Source.OpenConnectionAsync();
        var transaction = await connection.BeginTransactionAsync();
        await TestDatabase.ExecuteAsync(connection, insert, transaction);
        return async commits =>
        {
            await (commits ? transaction.CommitAsync() : transaction.RollbackAsync());
            await connection.DisposeAsync();
        };
    }
}
