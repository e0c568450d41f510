using System.Collections.Concurrent;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Import;

/// <summary>The imports that run in an actor system, and the SQL plugins that it still has.</summary>
internal sealed class SqlImports(
    ExtendedActorSystem system, IHostedNode host, PersistenceGroups journals, List<ImportPlan> plans, UnfinishedImports unfinished,
    ProcessReports reports)
{
    private readonly ConcurrentDictionary<string, SqlImport> _imports = [];
    private readonly SwitchGuard _guard = new(system, host, reports, journals);
    private readonly IReadOnlyList<string> _journals = [.. SqlPlugins.Journals(system.Settings.Config)];
    private readonly IReadOnlyList<string> _snapshotStores = [.. SqlPlugins.SnapshotStores(system.Settings.Config)];

    public SqlImport? Find(string group) => _imports.GetValueOrDefault(group);

    public SqlReport Report() =>
        new([.. _journals, .. _snapshotStores], [.. _imports.Values.Select(import => import.Report()), .. unfinished.Reports]);

    /// <summary>Why the settings of this process contradict what a journal has stored; usually null.</summary>
    public string? Refusal()
    {
        var closed = unfinished.Reports.Where(report => journals.IsDefault(report.Journal)).Select(report => report.Trouble);
        return _imports.Values.Select(import => import.Refusal).OfType<string>().Concat(closed).FirstOrDefault();
    }

    public HealthCheckResult CheckHealth()
    {
        if (Refusal() is { } refusal)
            return HealthCheckResult.Unhealthy(refusal);
        var waiting = Report().Imports.FirstOrDefault(import => import.State is ImportStates.Waiting or ImportStates.Switching);
        return waiting is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", waiting.Lines));
    }

    /// <summary>Null when this node has no such journal.</summary>
    /// <inheritdoc cref="ImportDiscard.RunAsync"/>
    public Task<DiscardedImport>? Discard(string group, long? confirmed) => journals.FindJournal(group) is { } journal
        ? ImportDiscard.RunAsync(new ImportTarget(journal), confirmed, _guard, system.Log)
        : null;

    /// <exception cref="ConfigurationException">The settings do not allow an import.</exception>
    public void Start(ImportPlan plan)
    {
        var options = plan.Options;
        var groups = journals.JournalOf(options.Group, PluginSettings.DefaultJournal);
        if (groups.Count > 1)
            throw new ConfigurationException($"the journal '{options.Group}' has {groups.Count} groups: {SqlImport.NeedsEmptyGroup}");
        var imported = plans.Select(each => each.Options.Source.Journal);
        var import = new SqlImport(system, host, reports, _guard, plan, groups, otherJournals: [.. _journals.Except(imported)]);
        _imports[options.Group] = import;
        import.Start(journals.Jobs);
        ImportMeter.Observe(import, journals.Jobs.Stopping);
    }
}
