using System.Data.Common;
using Actors.Hosting.Journals;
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
    /// <param name="database">From the application's own driver. The import only reads it.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ConfigurationException">The call comes too early, or an option is not valid.</exception>
    public static AkkaConfigurationBuilder WithSqlImport(
        this AkkaConfigurationBuilder builder, DbDataSource database, SqlImportOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(database);
        if (!builder.HasJournalGroups())
            throw new ConfigurationException("the import from SQL has no journal: call WithReplicatedPersistence() before it");
        var config = builder.Configuration.GetOrElse(Config.Empty);
        var plan = new ImportPlan(database, options ?? new SqlImportOptions(), config);
        var plans = builder.Setups.OfType<ImportPlans>().FirstOrDefault() ?? new ImportPlans();
        plans.Add(plan);
        if (plan.Options.Switch)
            builder.AddHocon(SqlPlugins.Redirection(config, plan), HoconAddMode.Prepend);
        return builder
            .AddSetup(plans)
            .AddSetup(new ImportVerifier((system, group, stop) => SqlImports.Of(system).Find(group)?.VerifyAsync(stop)))
            .WithActors((system, _) => SqlImports.Of(system).Start(plan));
    }
}
