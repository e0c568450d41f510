using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>One table of a plugin of Akka.Persistence.Sql, with the names that the plugin's settings give it.</summary>
internal sealed class SqlTable
{
    private const int MaxPageRows = 1_000;
    private const int MaxPageBytes = 8 << 20;

    private readonly SqlDatabase _database;
    private readonly Config _names;
    private readonly string _path;

    /// <param name="plugin">The plugin's settings.</param>
    /// <param name="part">The key of the table in a mapping, such as <c>journal</c>.</param>
    /// <exception cref="ConfigurationException">The plugin has no such mapping.</exception>
    public SqlTable(SqlDatabase database, string pluginId, Config plugin, string part)
    {
        var name = plugin.GetString("table-compatibility-mode") ?? plugin.GetString("table-mapping");
        var mapping = string.IsNullOrEmpty(name) || !plugin.HasPath(name)
            ? throw new ConfigurationException($"{pluginId}.table-mapping = {name} names no settings: write default, or add the mapping")
            : plugin.GetConfig(name).SafeWithFallback(plugin.GetConfig("default"));
        (_database, _names, _path, Dialect) = (database, mapping.GetConfig(part), $"{pluginId}.{name}.{part}", database.Dialect);
        var schema = Dialect.HasSchemas ? mapping.GetString("schema-name") : null;
        Name = string.IsNullOrEmpty(schema) ? NameAt("table-name") : $"{Dialect.Quoted(schema)}.{NameAt("table-name")}";
        Id = this["persistence-id"];
    }

    public SqlDialect Dialect { get; }

    public string Name { get; }

    /// <summary>The column of the persistence id.</summary>
    public string Id { get; }

    /// <summary>The quoted name of a column.</summary>
    public string this[string key] => NameAt($"columns.{key}");

    /// <summary>Drivers differ in the types that they give for sums and for small columns.</summary>
    public static long NumberAt(DbDataReader row, int column) => row.GetValue(column) switch
    {
        long number => number,
        DBNull => 0,
        DateTime time => time.Ticks,        // snapshots in SQL Server
        var other => Convert.ToInt64(other, CultureInfo.InvariantCulture),
    };

    public static string TextAt(DbDataReader row, int column) => row.IsDBNull(column) ? "" : row.GetString(column);

    public static int? SerializerAt(DbDataReader row, int column) => row.IsDBNull(column) ? null : (int)NumberAt(row, column);

    public static byte[] BytesAt(DbDataReader row, int column) => row.IsDBNull(column) ? [] : (byte[])row.GetValue(column);

    /// <exception cref="InvalidDataException">The database has found a row of another id when it was asked for one.</exception>
    public static void RefuseOtherSpelling(string asked, string found)
    {
        if (asked != found)
        {
            throw new InvalidDataException(
                $"the database takes the persistence ids '{asked}' and '{found}' for one, and the journal would take them for two: "
                + "use one spelling in the application, and update the rows of the other");
        }
    }

    public bool IsOn(string key) => _names.GetBoolean(key);

    /// <summary>The condition for the ids that a query gets as its arguments. Null means all ids.</summary>
    public string HasId(IReadOnlyList<string>? ids) =>
        ids is null ? "1 = 1" : $"{Id} IN ({string.Join(", ", ids.Select((_, index) => $"@id{index}"))})";

    public bool IsSame(SqlTable other) => Name == other.Name && _database.IsSame(other._database);

    /// <exception cref="InvalidDataException">No plugin can write to this database.</exception>
    public async Task RefuseStandbyAsync(CancellationToken stop)
    {
        var answer = QueryAsync($"SELECT CASE WHEN {Dialect.IsStandby} THEN 1 ELSE 0 END", ids: null, stop);
        if (await answer.AnyAsync(row => NumberAt(row, 0) != 0, stop).ConfigureAwait(false))
            throw new InvalidDataException($"{_database.Setting} names a read-only standby, which may lack events: name the primary");
    }

    /// <summary>Yields the reader once for each row of a short query.</summary>
    public IAsyncEnumerable<DbDataReader> QueryAsync(FormattableString query, IReadOnlyList<string>? ids, CancellationToken stop) =>
        ReadAsync(query, ids, isScan: false, stop);

    /// <summary>As <see cref="QueryAsync"/>, for a query whose time grows with the table.</summary>
    public IAsyncEnumerable<DbDataReader> ScanAsync(FormattableString query, IReadOnlyList<string>? ids, CancellationToken stop) =>
        ReadAsync(query, ids, isScan: true, stop);

    /// <summary>Reads rows in pages of a bounded size. No query is open while the caller has a page.</summary>
    /// <param name="query">The query without a limit, for the rows after one. That row is null at first.</param>
    public async IAsyncEnumerable<List<Row>> PagesAsync(
        Func<Row?, FormattableString> query, IReadOnlyList<string>? ids, Func<DbDataReader, Row> read, RowRate rate,
        [EnumeratorCancellation] CancellationToken stop)
    {
        var (limit, last) = (Math.Min(rate.PerSecond, 64), (Row?)null);
        while (true)
        {
            var (page, bytes) = (new List<Row>(), 0L);
            await foreach (var row in QueryAsync($"{query(last)} {Dialect.First(limit)}", ids, stop).ConfigureAwait(false))
            {
                page.Add(read(row));
                if ((bytes += page[^1].Content.Length) > MaxPageBytes)
                    break;
            }

            if (page.Count == 0)
                yield break;
            var isLast = page.Count < limit && bytes <= MaxPageBytes;
            var fitting = page.Count * (long)MaxPageBytes / Math.Max(1, 2 * bytes);
            (limit, last) = ((int)Math.Clamp(fitting, 1, Math.Min(rate.PerSecond, MaxPageRows)), page[^1]);
            await rate.TakeAsync(page.Count, stop).ConfigureAwait(false);
            yield return page;
            if (isLast)
                yield break;
        }
    }

    [SuppressMessage("Security", "CA2100", Justification = "The text has only numbers and quoted names. Ids are parameters.")]
    private async IAsyncEnumerable<DbDataReader> ReadAsync(
        FormattableString query, IReadOnlyList<string>? ids, bool isScan, [EnumeratorCancellation] CancellationToken stop)
    {
        var connection = await _database.OpenAsync(stop).ConfigureAwait(false);
        await using var closes = connection.ConfigureAwait(false);
        using var command = connection.CreateCommand();
        command.CommandText = query.ToString(CultureInfo.InvariantCulture);
        command.CommandTimeout = _database.Timeouts.SecondsFor(isScan, command.CommandTimeout);
        foreach (var (index, id) in (ids ?? []).Index())
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = ($"@id{index}", id);
            command.Parameters.Add(parameter);
        }

        var reader = await command.ExecuteReaderAsync(stop).ConfigureAwait(false);
        await using var ends = reader.ConfigureAwait(false);
        while (await reader.ReadAsync(stop).ConfigureAwait(false))
        {
            _database.Timeouts.EndSilence();
            yield return reader;
        }
    }

    private string NameAt(string key) => _names?.GetString(key) is { Length: > 0 } name
        ? Dialect.Quoted(name)
        : throw new ConfigurationException($"{_path}.{key} is missing: the import needs the names that the SQL plugin uses");
}
