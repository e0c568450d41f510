using System.Data.Common;
using Actors.Hosting;
using Actors.Wire;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence.Import;

/// <summary>One import from Akka.Persistence.Sql. It follows the journal in a plan.</summary>
internal sealed class ImportFeature : NodeFeature
{
    private readonly DbDataSource _database;

    public ImportFeature(DbDataSource database, SqlImportOptions? options, NodePlan earlier, Config config)
    {
        options ??= new SqlImportOptions();
        _database = database;
        Plan = new ImportPlan(database, options, config);
        if (earlier.Features.OfType<ImportFeature>().Any(other => other.Plan.Options.Group == options.Group))
            throw new ConfigurationException($"two imports from SQL fill the group '{options.Group}': give one of them another Group");
    }

    public ImportPlan Plan { get; private set; }

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Import, parts => parts.Imports.Start(Plan))];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("import", parts => parts.Imports.CheckHealth())];

    public override IEnumerable<AkkaUse> AkkaUses => [AkkaInternals.StartOrder.Use];

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        Plan = new ImportPlan(_database, Plan.Options, akka.Hocon());     // the journal has chosen the default plugins only now
        if (Plan.Options.Switch)
            akka.AddHocon(SqlPlugins.Redirection(akka.Hocon(), Plan), HoconAddMode.Prepend);
    }
}
