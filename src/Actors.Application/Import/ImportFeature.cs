using System.Data.Common;
using Actors.Hosting;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;

namespace Actors.Persistence.Import;

/// <summary>One import from Akka.Persistence.Sql. It follows the journal in a plan.</summary>
internal sealed class ImportFeature : NodeFeature
{
    private readonly DbDataSource _database;
    private ImportPlan _plan;

    public ImportFeature(DbDataSource database, SqlImportOptions? options, NodePlan earlier, Config config)
    {
        options ??= new SqlImportOptions();
        _database = database;
        _plan = new ImportPlan(database, options, config);
        if (earlier.Features.OfType<ImportFeature>().Any(other => other._plan.Options.Group == options.Group))
            throw new ConfigurationException($"two imports from SQL fill the group '{options.Group}': give one of them another Group");
    }

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Import, system => SqlImports.Of(system).Start(_plan))];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("import", system => SqlImports.Of(system).CheckHealth())];

    public override IEnumerable<AkkaUse> AkkaUses => [AkkaInternals.StartOrder.Use];

    public static IReadOnlyList<ImportPlan> PlansOf(ActorSystem system) =>
        [.. NodePlan.Of(system).Features.OfType<ImportFeature>().Select(import => import._plan)];

    /// <summary>
    /// The plugin to take event adapters from. After the switch, a journal without its own takes those of the SQL plugin.
    /// </summary>
    public static string OwnerOfAdapters(ActorSystem system, string plugin)
    {
        var config = system.Settings.Config;
        var hasAdapters = config.GetConfig($"{plugin}.event-adapter-bindings") is { IsEmpty: false } own && own.AsEnumerable().Any();
        if (hasAdapters || PlansOf(system).Count == 0)
            return plugin;
        var group = new PluginSettings(config).GroupOf(plugin);
        return PlansOf(system).FirstOrDefault(plan => plan.Options.Switch && plan.Options.Group == group)?.Options.Source.Journal
            ?? plugin;
    }

    public override void Configure(AkkaConfigurationBuilder akka)
    {
        _plan = new ImportPlan(_database, _plan.Options, akka.Hocon());     // the journal has chosen the default plugins only now
        if (_plan.Options.Switch)
            akka.AddHocon(SqlPlugins.Redirection(akka.Hocon(), _plan), HoconAddMode.Prepend);
    }
}
