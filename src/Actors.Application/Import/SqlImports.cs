using System.Collections.Concurrent;
using Actors.Hosting.Monitoring;
using Actors.Replication;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Import;

/// <summary>The imports that run in an actor system, and the SQL plugins that it still has.</summary>
internal sealed class SqlImports(ActorSystem system) : IExtension
{
    private readonly ConcurrentDictionary<string, SqlImport> _imports = [];
    private readonly ConcurrentQueue<UnfinishedImport> _unplanned = [];
    private readonly IReadOnlyList<string> _journals = [.. SqlPlugins.Journals(system.Settings.Config)];
    private readonly IReadOnlyList<string> _snapshotStores = [.. SqlPlugins.SnapshotStores(system.Settings.Config)];

    private IEnumerable<ImportReport> Unfinished => _unplanned.Select(each => each.Report).OfType<ImportReport>();

    public static SqlImports Of(ActorSystem system) => system.WithExtension<SqlImports, Id>();

    public SqlImport? Find(string group) => _imports.GetValueOrDefault(group);

    public SqlReport Report() =>
        new([.. _journals, .. _snapshotStores], [.. _imports.Values.Select(import => import.Report()), .. Unfinished]);

    /// <summary>Why the settings of this process contradict what a journal has stored; usually null.</summary>
    public string? Refusal()
    {
        var closed = Unfinished.Where(report => PersistenceGroups.Of(system).IsDefault(report.Journal)).Select(report => report.Trouble);
        return _imports.Values.Select(import => import.Refusal).OfType<string>().Concat(closed).FirstOrDefault();
    }

    public HealthCheckResult CheckHealth()
    {
        if (Refusal() is { } refusal)
            return HealthCheckResult.Unhealthy(refusal);
        var waiting = Report().Imports.FirstOrDefault(import => import.State is ImportStates.Waiting or ImportStates.Switching);
        return waiting is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", waiting.Lines));
    }

    /// <summary>Call it for each journal that this process starts.</summary>
    public void Watch(JournalClient journal, Jobs jobs)
    {
        if (ImportFeature.PlansOf(system).Any(plan => plan.Options.Group == journal.Group.Id.Value))
            return;
        var import = new UnfinishedImport(new ImportTarget(journal));
        _unplanned.Enqueue(import);
        import.Start(jobs);
    }

    /// <exception cref="ConfigurationException">The settings do not allow an import.</exception>
    public void Start(ImportPlan plan)
    {
        var (options, node) = (plan.Options, PersistenceGroups.Of(system));
        var groups = node.JournalOf(options.Group, PluginSettings.DefaultJournal);
        if (groups.Count > 1)
            throw new ConfigurationException($"the journal '{options.Group}' has {groups.Count} groups: {SqlImport.NeedsEmptyGroup}");
        var imported = ImportFeature.PlansOf(system).Select(each => each.Options.Source.Journal);
        var import = _imports[options.Group] = new SqlImport(system, plan, groups, otherJournals: [.. _journals.Except(imported)]);
        import.Start(node.Jobs);
        ImportMeter.Observe(import, node.Jobs.Stopping);
    }

    private sealed class Id : ExtensionIdProvider<SqlImports>
    {
        public override SqlImports CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
