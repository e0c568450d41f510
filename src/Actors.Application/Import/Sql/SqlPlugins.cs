using System.Text.Json;
using Akka.Configuration;

namespace Actors.Persistence.Import;

/// <summary>Finds the plugins of Akka.Persistence.Sql in the settings, and lets their ids stand for the replicated ones.</summary>
internal static class SqlPlugins
{
    public static readonly JournalPlugins Stock = new("akka.persistence.journal.sql", "akka.persistence.snapshot-store.sql");

    private const string StockReadJournal = "akka.persistence.query.journal.sql";
    private const string DefaultJournal = "akka.persistence.journal.plugin";

    /// <summary>What a redirected plugin takes from the replicated one. It keeps its serializer and its event adapters.</summary>
    private static readonly string[] Replaced =
    [
        "class", "timeout", "circuit-breaker.call-timeout", "circuit-breaker.max-failures", "recovery-event-timeout", "replay-filter.mode",
    ];

    public static IEnumerable<string> Journals(Config config) =>
        Configured(config, "Akka.Persistence.Sql.Journal.SqlWriteJournal", Stock.Journal, DefaultJournal);

    public static IEnumerable<string> SnapshotStores(Config config) =>
        Configured(config, "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore", Stock.SnapshotStore, "akka.persistence.snapshot-store.plugin");

    public static IReadOnlyList<string> ReadJournals(Config config, string journal)
    {
        var all = PluginSettings.IdsOf(config, "Akka.Persistence.Sql.Query.SqlReadJournalProvider");
        return [.. all.Where(id => (config.GetString($"{id}.write-plugin") is { Length: > 0 } named ? named : Unnamed(id)) == journal)];

        string Unnamed(string id) =>
            id == StockReadJournal && Journals(config).Contains(Stock.Journal) ? Stock.Journal : config.GetString(DefaultJournal);
    }

    /// <summary>With these settings, no actor, shard region or query of this process can reach SQL by the ids of the source.</summary>
    public static Config Redirection(Config config, ImportPlan plan)
    {
        var ((journal, store), replicated) = (plan.Options.Source, JournalPlugins.Replicated);
        var provider = $"{typeof(ReplicatedReadJournalProvider).FullName}, Actors.Application";
        string[] lines =
        [
            .. Redirect(journal, replicated.Journal),
            .. plan.HasSnapshots ? Redirect(store, replicated.SnapshotStore) : [],
            .. plan.ReadJournals.SelectMany(id => new[] { Line(id, "class", provider), Line(id, "write-plugin", journal) }),
        ];
        return ConfigurationFactory.ParseString(string.Join('\n', lines));

        IEnumerable<string> Redirect(string id, string like) => Replaced.Where(key => config.HasPath($"{like}.{key}"))
            .Select(key => Line(id, key, config.GetString($"{like}.{key}")))
            .Append(Line(id, "group", plan.Options.Group));

        static string Line(string id, string key, string value) => $"{id}.{key} = {JsonSerializer.Serialize(value)}";
    }

    // The plugin's defaults have settings at the stock id, also when nothing uses them.
    private static IEnumerable<string> Configured(Config config, string type, string stock, string defaultKey) =>
        PluginSettings.IdsOf(config, type).Where(id =>
            id != stock || config.GetString(defaultKey) == id || !string.IsNullOrEmpty(config.GetString($"{id}.connection-string")));
}
