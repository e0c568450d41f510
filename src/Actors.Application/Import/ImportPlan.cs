using System.Data.Common;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>An import that the application has asked for.</summary>
internal sealed class ImportPlan
{
    private readonly DbDataSource _database;
    private readonly bool _readsTagColumn;
    private volatile bool _isRefused;

    /// <param name="config">The settings before the switch redirects any plugin.</param>
    /// <exception cref="ConfigurationException">An option is not valid.</exception>
    public ImportPlan(DbDataSource database, SqlImportOptions options, Config config)
    {
        PluginSettings.CheckedGroup($"{nameof(SqlImportOptions)}.{nameof(options.Group)}", options.Group);
        if (options.RowsPerSecond < 1)
            throw new ConfigurationException($"{nameof(options.RowsPerSecond)} = {options.RowsPerSecond} is refused: write 1 or more");
        if (!SqlPlugins.Journals(config).Contains(options.Source.Journal))
        {
            throw new ConfigurationException(
                $"the import finds no journal of Akka.Persistence.Sql at {options.Source.Journal}: "
                + "keep WithSqlPersistence before it, name another Source, or remove the import after the move");
        }

        (_database, Options) = (database, options);
        HasSnapshots = SqlPlugins.SnapshotStores(config).Contains(options.Source.SnapshotStore);
        ReadJournals = SqlPlugins.ReadJournals(config, options.Source.Journal);
        _readsTagColumn = ReadJournals.Any(id => "Csv".Equals(config.GetString($"{id}.tag-read-mode"), StringComparison.OrdinalIgnoreCase));
    }

    public SqlImportOptions Options { get; }

    public bool HasSnapshots { get; }

    /// <summary>The ids of the query plugins that read the source.</summary>
    public IReadOnlyList<string> ReadJournals { get; }

    /// <summary>Before the import has begun. A journal with data of its own keeps serving it, unless it stands for SQL.</summary>
    public bool ClosesJournal => Options.Switch || !_isRefused;

    public void Refuse() => _isRefused = true;

    /// <summary>The copy may read a standby. The switch reads the databases that the plugins have written.</summary>
    /// <exception cref="ConfigurationException">The settings lack the name of a table or column, or the driver is unknown.</exception>
    public SqlSource Open(Config config, TimeProvider time)
    {
        var ((journal, store), rate) = (Options.Source, new RowRate(Options.RowsPerSecond, time));
        var timeouts = new SqlTimeouts(time);
        var ofSnapshots = Options.SnapshotDatabase ?? _database;
        var stock = SqlPlugins.Stock;
        var events = new SqlEvents(DatabaseOf(journal, _database), journal, SettingsOf(journal, stock.Journal), _readsTagColumn, rate);
        var snapshots = HasSnapshots
            ? new SqlSnapshots(DatabaseOf(store, ofSnapshots), store, SettingsOf(store, stock.SnapshotStore), rate)
            : null;
        var otherEvents = SqlPlugins.Journals(config).Except([journal])
            .Select(id => new SqlTable(DatabaseOf(id, _database), id, SettingsOf(id, stock.Journal), "journal"));
        var otherSnapshots = SqlPlugins.SnapshotStores(config).Except([store])
            .Select(id => new SqlTable(DatabaseOf(id, ofSnapshots), id, SettingsOf(id, stock.SnapshotStore), "snapshot"));
        return new SqlSource(events, snapshots, rate, timeouts)
        {
            SharesEvents = otherEvents.Any(events.Rows.IsSame),
            SharesSnapshots = snapshots is not null && otherSnapshots.Any(snapshots.Rows.IsSame),
        };

        SqlDatabase DatabaseOf(string id, DbDataSource source) => new(source, config, id, isOfPlugin: Options.Switch, timeouts);

        Config SettingsOf(string id, string defaults) => config.GetConfig(id).SafeWithFallback(config.GetConfig(defaults));
    }
}
