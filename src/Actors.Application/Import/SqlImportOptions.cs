using System.Data.Common;

namespace Actors.Persistence;

/// <summary>The settings of an import from Akka.Persistence.Sql. They can be bound from a section of the configuration.</summary>
public sealed class SqlImportOptions
{
    /// <summary>False lets the actors use SQL, while the import follows them. True finishes it, and lets them use the journal.</summary>
    /// <remarks>
    /// Change it while all nodes are stopped. The ids of the SQL plugins then stand for the replicated ones, and the import reads by
    /// their connection strings. After the switch, a process with false is refused.
    /// </remarks>
    public bool Switch { get; init; }

    /// <summary>How many rows the import reads in a second at most. The switch itself has no limit.</summary>
    public int RowsPerSecond { get; init; } = 20_000;

    /// <summary>The SQL plugins. Their settings name the tables and columns.</summary>
    public JournalPlugins Source { get; init; } = Import.SqlPlugins.Stock;

    /// <summary>The group that gets the rows. Each further import needs its own, such as <c>persistence.sharding</c>.</summary>
    public string Group { get; init; } = PluginSettings.FirstGroup;

    /// <summary>The database of the snapshots, if it is not that of the events.</summary>
    public DbDataSource? SnapshotDatabase { get; init; }

    /// <summary>The roles of members that lack these packages, and that never write to SQL. The switch does not wait for them.</summary>
    public IReadOnlyList<string> RolesWithoutSql { get; init; } = [];
}
