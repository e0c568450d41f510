using System.Data.Common;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Persistence.Query;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>The base of tests whose node uses Akka.Persistence.Sql, and may import it.</summary>
public abstract class SqlNode : JournalNode
{
    private protected TestDatabase Database
    {
        get => field ??= TestDatabase.Sqlite(Path.Combine(Folder, "sql.db"));
        set;
    }

    /// <summary>What the next import gets in place of the database of the plugins.</summary>
    protected DbDataSource? Standby { get; set; }

    /// <summary>What the next start adds after the import.</summary>
    protected Action<AkkaConfigurationBuilder> Features { get; set; } = _ => { };

    private protected ImportReport Report => HostParts.Of(Sys).Imports.Report().Imports.Single();

    /// <summary>The queries that the application has, by the id of the SQL plugin.</summary>
    protected T QueriesOf<T>() where T : IReadJournal => PersistenceQuery.Get(Sys).ReadJournalFor<T>("akka.persistence.query.journal.sql");

    /// <param name="import">Null for a start without an import.</param>
    protected async Task StartAsync(SqlImportOptions? import, string settings = "", bool joins = true, string data = "n1")
    {
        More = akka => Features(import is null ? akka : WithImport(akka, Standby ?? Database.Source, import));
        await StartAsync(settings: $"{Database.Hocon()}\n{settings}", data: data);
        if (joins)
            await Cluster.Get(Sys).JoinAsync(Cluster.Get(Sys).SelfAddress);
    }

    protected static AkkaConfigurationBuilder WithImport(AkkaConfigurationBuilder akka, DbDataSource database, SqlImportOptions options) =>
        akka.WithFeatures(new ImportFeature(database, options, NodePlan.Of(akka), akka.Hocon()));

    private protected Task ReachAsync(string state) => Eventually.TrueAsync($"the import is {state}", () => Report.State == state);

    protected Task ShowAsync(string text) =>
        Eventually.TrueAsync($"the import shows '{text}'", () => Report.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)));

    private protected Task<ImportVerification> VerifyAsync() =>
        HostParts.Of(Sys).Imports.Find(PluginSettings.FirstGroup)!.VerifyAsync(default);

    private protected Task<DiscardedImport> DiscardAsync(long? events = null) =>
        HostParts.Of(Sys).Imports.Discard(PluginSettings.FirstGroup, events)!;

    protected Task<HealthCheckResult> ReadinessAsync() => Hosting.HostParts.Of(Sys).Health.ReadyAsync();

    /// <summary>Lets the plugins create their tables, and writes events such as "cart 1".</summary>
    protected async Task FillAsync(string id, int events, string settings = "")
    {
        await StartAsync(import: null, settings, joins: false);
        await Client(Sql).LoadSnapshotAsync(id);
        await WriteAsync(Sql, id, 1, events);
    }

    private protected async Task<ImportTarget> TargetAsync() =>
        new(await HostParts.Of(Sys).Journals.DataOf(JournalPlugins.Replicated.Journal).Known!.UngatedAsync(0));
}
