using System.Data.Common;
using Actors.Hosting;
using Actors.Persistence.Import;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence;

/// <summary>Moves the events and snapshots of Akka.Persistence.Sql into the replicated journal.</summary>
public static class SqlImportHosting
{
    /// <summary>
    /// Copies the rows of Akka.Persistence.Sql into an empty journal, with their order, times and offsets, and follows the running
    /// application. Call it on every node, and keep the settings of the SQL plugins. <see cref="SqlImportOptions.Switch"/> ends it.
    /// </summary>
    /// <param name="builder">The builder, after <c>WithSqlPersistence</c> and <c>WithReplicatedPersistence</c>.</param>
    /// <param name="database">From the application's own driver. It is only read, and may be a standby.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ConfigurationException">The call comes too early, or an option is not valid.</exception>
    public static AkkaConfigurationBuilder WithSqlImport(
        this AkkaConfigurationBuilder builder, DbDataSource database, SqlImportOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(database);
        var plan = NodePlan.Of(builder);
        if (!plan.Has<JournalFeature>())
            throw new ConfigurationException("the import from SQL has no journal: call WithReplicatedPersistence() before it");
        return builder.WithFeatures(new ImportFeature(database, options, plan, builder.Hocon()));
    }
}
