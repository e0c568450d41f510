using System.Data.Common;
using Actors.Hosting;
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
    /// <param name="database">From the application's own driver. It is only read, and may be a standby.</param>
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
        var plans = builder.Setups.OfType<ImportPlans>().FirstOrDefault() ?? Begin(builder);
        plans.Add(plan);
        if (plan.Options.Switch)
            builder.AddHocon(SqlPlugins.Redirection(config, plan), HoconAddMode.Prepend);
        return builder;
    }

    private static ImportPlans Begin(AkkaConfigurationBuilder builder)
    {
        var plans = new ImportPlans();
        builder
            .AddSetup(plans)
            .AddSetup(new ImportVerifier((system, group, stop) => SqlImports.Of(system).Find(group)?.VerifyAsync(stop)))
            .WithHealthCheck("import", (system, _, _) => Task.FromResult(SqlImports.Of(system).CheckHealth()), tags: ["replication"]);

        // An earlier callback of the application may start a persistent actor, and wait for it.
        AkkaCompletion.StartFirst(builder, () => builder.WithActors((system, _) => SqlImports.Of(system).Start()));
        return plans;
    }
}
