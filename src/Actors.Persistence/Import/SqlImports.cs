using System.Collections.Concurrent;
using Actors.Hosting.Monitoring;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>The imports that run in an actor system, and the SQL plugins that it still has.</summary>
internal sealed class SqlImports(ActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<string, SqlImport> _imports = [];
    private readonly IReadOnlyList<string> _journals = [.. SqlPlugins.Journals(system.Settings.Config)];
    private readonly IReadOnlyList<string> _snapshotStores = [.. SqlPlugins.SnapshotStores(system.Settings.Config)];

    public static SqlImports Of(ActorSystem system) => system.WithExtension<SqlImports, Id>();

    public SqlImport? Find(string group) => _imports.GetValueOrDefault(group);

    public SqlReport Report() => new([.. _journals, .. _snapshotStores], [.. _imports.Values.Select(import => import.Report())]);

    /// <exception cref="ConfigurationException">The settings do not allow the import.</exception>
    public void Start(ImportPlan plan)
    {
        var (options, node) = (plan.Options, PersistenceGroups.Of(system));
        if (options.Switch && _journals.Contains(options.Source.Journal))
            throw new ConfigurationException($"{options.Source.Journal} was set after the import: call WithSqlImport() last");
        var groups = node.JournalOf(options.Group, PluginSettings.DefaultJournal);
        if (groups.Count > 1)
            throw new ConfigurationException($"the journal '{options.Group}' has {groups.Count} groups: {SqlImport.NeedsEmptyGroup}");
        var imported = ImportPlans.Of(system).Select(each => each.Options.Source.Journal);
        var import = _imports[options.Group] = new SqlImport(system, plan, groups, otherJournals: [.. _journals.Except(imported)]);
        import.Start(node.Jobs);
        ImportMeter.Observe(import, node.Jobs.Stopping);
    }

    private sealed class Id : ExtensionIdProvider<SqlImports>
    {
        public override SqlImports CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
