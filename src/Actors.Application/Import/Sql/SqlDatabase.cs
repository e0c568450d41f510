using System.Data.Common;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>Connects to the database of one SQL plugin.</summary>
/// <param name="source">What the application has given to the import. It may be a standby.</param>
/// <param name="isOfPlugin">True uses the plugin's connection string, if it has one. The source then only names the driver.</param>
internal sealed class SqlDatabase(DbDataSource source, Config config, string pluginId, bool isOfPlugin, SqlTimeouts timeouts)
{
    private readonly string _connectionString = config.GetString($"{pluginId}.connection-string") ?? "";

    public SqlDialect Dialect { get; } = SqlDialect.Of(source);

    public SqlTimeouts Timeouts => timeouts;

    /// <summary>What chooses the database, for an error.</summary>
    public string Setting => UsesConnectionString ? $"{pluginId}.connection-string" : "the data source of the import";

    private bool UsesConnectionString => isOfPlugin && _connectionString.Length > 0;

    /// <exception cref="InvalidDataException">The connection string of the plugin does not work.</exception>
    public async ValueTask<DbConnection> OpenAsync(CancellationToken stop)
    {
        if (!UsesConnectionString)
            return await source.OpenConnectionAsync(stop).ConfigureAwait(false);
        var connection = NewConnection();
        try
        {
            connection.ConnectionString = _connectionString;
            await connection.OpenAsync(stop).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            throw new InvalidDataException($"the database cannot be read, so check {Setting}: {e.Message}", e);
        }
    }

    /// <summary>True when both plugins name the same server and database.</summary>
    public bool IsSame(SqlDatabase other) => Address() == other.Address();

    private string Address()
    {
        using var connection = NewConnection();
        try
        {
            connection.ConnectionString = _connectionString;
            return string.IsNullOrEmpty(connection.DataSource) ? _connectionString : $"{connection.DataSource}/{connection.Database}";
        }
        catch (ArgumentException)
        {
            return _connectionString;       // of another driver
        }
    }

    private DbConnection NewConnection()
    {
        using var sample = source.CreateConnection();
        return (DbConnection)Activator.CreateInstance(sample.GetType())!;
    }
}
