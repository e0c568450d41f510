using System.Data.Common;
using System.Globalization;
using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Actors.Application.Tests;

public sealed class DatabaseProjectionTests : ProjectionNode
{
    private DbDataSource _database = null!;

    [Fact]
    public async Task SQLite_takes_no_commit_of_a_stale_instance()
    {
        await using var sqlite = SqliteFactory.Instance.CreateDataSource($"Data Source={Folder}/model.db;Pooling=false");
        await CheckFencesAsync(sqlite);
    }

    [Fact]
    public async Task A_database_that_counts_no_rows_takes_no_commit_of_a_stale_instance()
    {
        await using var database = new NoCountDatabase(Folder);
        await CheckFencesAsync(database);
    }

    [LongFact]
    public async Task After_the_wait_PostgreSQL_has_the_write()
    {
        using var postgres = new Postgres();
        await UseAsync(postgres.Database, new());
        await StartAsync();

        for (var round = 1; round <= 20; round++)
        {
            await WriteAsync("a", round, 1);
            await Sys.WaitForProjectionAsync(Name, "a", Limit);
            Assert.Equal(round, await RowsAsync());
        }
    }

    [LongFact]
    public async Task The_statement_timeout_of_PostgreSQL_skips_no_event()
    {
        using var postgres = new Postgres();
        await UseAsync(postgres.Database, Hasty with { Retries = 0, OnFailure = OnFailure.Skip });
        await using var other = await postgres.Database.OpenConnectionAsync();
        await ScalarAsync("ALTER ROLE test SET statement_timeout = 1000");
        postgres.Database.Clear();
        await StartAsync();

        await using (await other.BeginTransactionAsync())
        {
            await using var locking = new NpgsqlCommand("LOCK TABLE lines", other);
            await locking.ExecuteNonQueryAsync();
            await WriteAsync("a", 1, 1);
            await SliceAsync(slice => slice.Error.StartsWith(PostgresErrorCodes.QueryCanceled, StringComparison.Ordinal));
        }

        await SliceAsync(slice => slice.Offset == "1");
        Assert.Equal(1, await RowsAsync());
    }

    [LongFact]
    public async Task PostgreSQL_takes_no_commit_of_a_stale_instance()
    {
        using var postgres = new Postgres();
        await CheckFencesAsync(postgres.Database);
    }

    [LongFact]
    public async Task Crashes_of_PostgreSQL_skip_and_repeat_nothing_and_only_failing_events_are_left_out()
    {
        using var postgres = new Postgres();
        await UseAsync(postgres.Database, Hasty with { Slices = 3, BatchSize = 20, Retries = 0, OnFailure = OnFailure.Skip });
        await StartAsync(groups: 2);
        for (var round = 0; round < 2; round++)
        {
            await WriteTenAsync((round * 300) + 1, 300);
            await UntilAsync(RowsAsync, rows => rows > round * 3_000);
            postgres.Crash();
            await WriteAsync("down", round + 1, 1);
            await SliceAsync(slice => slice.State is ProjectionState.Retrying);
            postgres.Start();
            postgres.Database.Clear();
        }

        await StartAsync(groups: 2);
        await WriteAsync("a", 1, 1, "bad");
        await WriteAsync("a", 2, 1, "bad, and the handler hides it");
        await WriteAsync("a", 3, 1);

        await UntilAsync(RowsAsync, rows => rows == 6_003);
        Assert.Equal(6_003, await ScalarAsync("SELECT count(DISTINCT line) FROM lines"));
        Assert.Equal(2, (await Admin.StatusAsync(Name)).Slices.Sum(slice => slice.Skipped));
    }

    [LongFact]
    public async Task A_database_that_is_ahead_gets_new_events_of_a_restored_journal_and_stops_with_another_journal()
    {
        using var postgres = new Postgres();
        var backups = new BackupRepository(new FolderTarget(Path.Combine(Folder, "backups")));
        await UseAsync(postgres.Database, new());
        await StartAsync();
        await WriteAsync("a", 1, 5);
        await UntilAsync(RowsAsync, rows => rows == 5);
        await Sys.GetClusterAdmin().BackupAsync(backups, new());
        await WriteAsync("a", 6, 10, "lost");
        await UntilAsync(RowsAsync, rows => rows == 15);

        RestoreFrom = backups.Name;
        await StartAsync(data: "restored");
        await RestoredAsync();
        await SliceAsync(slice => slice is { State: ProjectionState.Running, Offset: "15" });
        await WriteAsync("a", 6, 1);
        await UntilAsync(RowsAsync, rows => rows == 16);

        RestoreFrom = "";
        await StartAsync(data: "other");
        await WriteAsync("b", 1, 2);
        var stopped = await SliceAsync(slice => slice.State is ProjectionState.Stopped);
        Assert.StartsWith("rebuild it", stopped.Error);
        Assert.False(stopped.WillRetry);
        await Assert.ThrowsAsync<OperationFailedException>(() => Sys.WaitForProjectionAsync(Name, "b", TimeSpan.FromSeconds(1)));
        await Admin.RebuildAsync(Name);
        await UntilAsync(RowsAsync, rows => rows == 2);
    }

    [LongFact]
    public async Task A_database_that_has_lost_its_last_commits_gets_their_events_again()
    {
        using var postgres = new Postgres();
        await UseAsync(postgres.Database, new());
        await StartAsync();
        await WriteAsync("a", 1, 1);
        await UntilAsync(RowsAsync, rows => rows == 1);
        var fence = await ScalarAsync("SELECT fence FROM actors_projections");
        await WriteAsync("a", 2, 3);
        await UntilAsync(RowsAsync, rows => rows == 4);

        await ScalarAsync($"DELETE FROM lines WHERE line <> 'a 1'; UPDATE actors_projections SET fence = {fence}, reached = '1'");
        await WriteAsync("a", 5, 1);

        await UntilAsync(RowsAsync, rows => rows == 5);
    }

    private async Task CheckFencesAsync(DbDataSource database)
    {
        await UseAsync(database, new());
        var target = ((IProjection)new Lines(database)).TargetIn(null!);
        SliceFence stale = new(Name, 0, 9), present = new(Name, 0, 2), neighbour = new(Name, 1, 3);
        PendingEvent[] events = [new(null!, default, new Sequence(7), (_, _, offset) => [new(offset, "a", 1, "text", 0, [])])];
        Assert.Equal("", await target.OpenAsync(stale, default));
        await target.CommitAsync(stale, events, default);
        await Assert.ThrowsAsync<OperationFailedException>(() => target.CommitAsync(stale, events, default));
        stale = stale.Next;

        Assert.Equal(("7", ""), (await target.OpenAsync(present, default), await target.OpenAsync(neighbour, default)));
        await Assert.ThrowsAsync<OperationFailedException>(() => target.CommitAsync(stale, events, default));
        await Assert.ThrowsAsync<OperationFailedException>(() => target.ClearAsync(stale, default));
        Assert.Equal(1, await RowsAsync());

        await target.ClearAsync(present, default);
        await Assert.ThrowsAsync<OperationFailedException>(() => target.CommitAsync(neighbour, events, default));
        Assert.Equal((0, ""), (await RowsAsync(), await target.OpenAsync(present, default)));
    }

    private Task<long> UseAsync(DbDataSource database, ProjectionSettings settings)
    {
        _database = database;
        Services = services => services.AddSingleton(database);
        More = akka => akka.WithProjectionPart<Lines>(Name, Source.All, settings);
        return ScalarAsync("CREATE TABLE lines (line text CHECK (line NOT LIKE 'bad%'))");
    }

    private Task<long> RowsAsync() => ScalarAsync("SELECT count(*) FROM lines");

    private async Task<long> ScalarAsync(string sql)
    {
        await using var command = _database.CreateCommand(sql);
        return Convert.ToInt64(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture);
    }

    /// <summary>SQLite, whose commands return -1 as those of SQL Server do after <c>SET NOCOUNT ON</c>.</summary>
    private sealed class NoCountDatabase(string folder) : DbDataSource
    {
        public override string ConnectionString => $"Data Source={folder}/model.db;Pooling=false";

        protected override DbConnection CreateDbConnection() => new NoCountConnection(ConnectionString);
    }

    private sealed class NoCountConnection(string settings) : SqliteConnection(settings)
    {
        protected override DbCommand CreateDbCommand() => new NoCountCommand { Connection = this };
    }

    private sealed class NoCountCommand : SqliteCommand
    {
        public override int ExecuteNonQuery()
        {
            base.ExecuteNonQuery();
            return -1;
        }
    }

    private sealed class Lines(DbDataSource database) : DatabaseProjection(database)
    {
        protected override async Task HandleAsync(
            IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation)
        {
            var rows = string.Join(", ", events.Select(envelope => $"('{envelope.Event}')"));
            var hides = rows.Contains("hides", StringComparison.Ordinal);
            await RunAsync(transaction, $"INSERT INTO lines VALUES {rows}")
                .ConfigureAwait(hides ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
        }

        protected override Task ClearAsync(DbTransaction transaction, CancellationToken cancellation) =>
            RunAsync(transaction, "DELETE FROM lines");

        private static async Task RunAsync(DbTransaction transaction, string sql)
        {
            await using var command = transaction.Connection!.CreateCommand();
            (command.Transaction, command.CommandText) = (transaction, sql);
            await command.ExecuteNonQueryAsync();
        }
    }
}
