using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Actors.Persistence.Import;
using Akka.Configuration;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace Actors.Application.Tests;

/// <summary>An empty database for Akka.Persistence.Sql.</summary>
/// <param name="Provider">The plugin's name of the driver.</param>
/// <param name="Mapping">The plugin's name for the tables of the older plugin of this database.</param>
internal sealed record TestDatabase(string Provider, string Mapping, string ConnectionString, DbProviderFactory Driver)
{
    public DbDataSource Source { get; } = Driver.CreateDataSource(ConnectionString);

    public bool IsSqlite => Driver is SqliteFactory;

    // A pooled connection may be older than a table. While another one writes, it cannot read the new schema.
    public static TestDatabase Sqlite(string path) =>
        new("SQLite.MS", "sqlite", $"Data Source={path};Pooling=False", SqliteFactory.Instance);

    public static TestDatabase In(Postgres server) => new("PostgreSQL.15", "postgresql", server.ConnectionString, NpgsqlFactory.Instance);

    public static async Task<TestDatabase> InAsync(MariaDb server)
    {
        await Eventually.TrueAsync("MariaDB answers", server.AnswersAsync);
        await ExecuteAsync(MySqlConnectorFactory.Instance.CreateDataSource(server.ConnectionString), "CREATE DATABASE shop");
        return new("MariaDB.10.MySqlConnector", "mysql", $"{server.ConnectionString};Database=shop", MySqlConnectorFactory.Instance);
    }

    [SuppressMessage("Security", "CA2100", Justification = "Tests write the text.")]
    public static async Task<object?> ExecuteAsync(DbConnection connection, string text, DbTransaction? transaction = null)
    {
        await using var command = connection.CreateCommand();
        (command.CommandText, command.Transaction) = (text, transaction);
        return await command.ExecuteScalarAsync();
    }

    public Task<object?> ExecuteAsync(string text) => ExecuteAsync(Source, text);

    public SqlTable TableOf(Config config, string plugin, string part)
    {
        var database = new SqlDatabase(Source, config, plugin, isOfPlugin: false, new SqlTimeouts(TimeProvider.System));
        return new SqlTable(database, plugin, config.GetConfig(plugin), part);
    }

    /// <summary>The settings of the three SQL plugins.</summary>
    public string Hocon(bool isLegacy = false, string writesTags = "TagTable", string readsTags = "TagTable")
    {
        var shared = $"""
            provider-name = "{Provider}"
            connection-string = "{ConnectionString.Escaped()}"
            table-mapping = {(isLegacy ? Mapping : "default")}
            """;
        return $$"""
            akka.persistence {
              journal.plugin = akka.persistence.journal.sql
              snapshot-store.plugin = akka.persistence.snapshot-store.sql
              journal.sql { {{shared}}, tag-write-mode = {{writesTags}}, delete-compatibility-mode = {{(isLegacy ? "on" : "off")}} }
              snapshot-store.sql { {{shared}} }
              query.journal.sql { {{shared}}, tag-read-mode = {{readsTags}}, refresh-interval = 10ms }
              query.journal.sql.journal-sequence-retrieval { max-tries = 1, query-delay = 20ms, ask-timeout = 30s }
              query.journal.sql.query-throttle-timeout = 30s
              query.journal.sql.max-concurrent-queries = {{(IsSqlite ? 1 : 8)}}     # SQLite sleeps when two transactions meet
            }
            """;
    }

    private static async Task<object?> ExecuteAsync(DbDataSource source, string text)
    {
        await using var connection = await source.OpenConnectionAsync();
        return await ExecuteAsync(connection, text);
    }
}
