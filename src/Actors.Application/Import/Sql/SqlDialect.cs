using System.Data.Common;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>The few things that the databases of Akka.Persistence.Sql write differently.</summary>
/// <param name="Quotes">The characters before and after a name.</param>
/// <param name="IsTrue">What follows a column to make a condition of it.</param>
internal sealed record SqlDialect(string Quotes, bool HasSchemas, string IsTrue = " <> 0", bool HasLimit = true)
{
    /// <summary>The condition that holds in a database that takes no writes.</summary>
    public string IsStandby { get; private init; } = "1 = 0";

    /// <exception cref="ConfigurationException">The driver is for another database.</exception>
    public static SqlDialect Of(DbDataSource database)
    {
        using var connection = database.CreateConnection();
        return connection.GetType().Name switch
        {
            "NpgsqlConnection" => new("\"\"", HasSchemas: true, IsTrue: "") { IsStandby = "pg_is_in_recovery()" },
            "SqlConnection" => new("[]", HasSchemas: true, HasLimit: false)
            {
                IsStandby = "DATABASEPROPERTYEX(DB_NAME(), 'Updateability') = 'READ_ONLY'",
            },
            "MySqlConnection" => new("``", HasSchemas: false) { IsStandby = "@@global.read_only <> 0" },

            // In double quotes, SQLite would take an unknown column for a text.
            "SqliteConnection" or "SQLiteConnection" => new("[]", HasSchemas: false),
            var other => throw new ConfigurationException(
                $"the import cannot read a {other}: pass the data source of a driver for SQL Server, PostgreSQL, MySQL or SQLite"),
        };
    }

    public string Quoted(string name) =>
        $"{Quotes[0]}{name.Replace(Quotes[1..], $"{Quotes[1]}{Quotes[1]}", StringComparison.Ordinal)}{Quotes[1]}";

    /// <summary>What follows ORDER BY.</summary>
    public string First(int rows) => HasLimit ? $"LIMIT {rows}" : $"OFFSET 0 ROWS FETCH NEXT {rows} ROWS ONLY";
}
