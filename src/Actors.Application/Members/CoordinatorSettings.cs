using Actors.Hosting.Monitoring;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.Persistence.Members;

/// <summary>Turns the settings of a shard region into a <see cref="CoordinatorReport"/>, and back.</summary>
internal static class CoordinatorSettings
{
    public static bool NeedsReplicator(this CoordinatorReport report) => report.StateStore != nameof(StateStoreMode.Persistence);

    public static CoordinatorReport? ReportOf(ActorSystem system, ClusterShardingSettings? settings)
    {
        if (settings is null)
            return null;
        var remembersInJournal = settings is { RememberEntities: true, RememberEntitiesStore: RememberEntitiesStore.Eventsourced };
        var plugins = new PluginIds(IdOf(settings.JournalPluginId, "journal"), IdOf(settings.SnapshotPluginId, "snapshot-store"));
        return new CoordinatorReport(
            settings.Role ?? "",
            settings.StateStoreMode.ToString(),
            settings.RememberEntities ? settings.RememberEntitiesStore.ToString() : "",
            remembersInJournal || settings.StateStoreMode is StateStoreMode.Persistence ? plugins : null,
            HasLease: settings.CoordinatorSingletonSettings.LeaseSettings is not null);

        string IdOf(string? id, string kind) =>
            string.IsNullOrEmpty(id) ? system.Settings.Config.GetString($"akka.persistence.{kind}.plugin", "") : id;
    }

    /// <summary>Null when the coordinator needs what only its own program has: a lease, or a store outside the cluster.</summary>
    public static ClusterShardingSettings? SettingsOf(ActorSystem system, CoordinatorReport report)
    {
        StateStoreMode? stateStore = report.StateStore switch
        {
            nameof(StateStoreMode.DData) => StateStoreMode.DData,
            nameof(StateStoreMode.Persistence) => StateStoreMode.Persistence,
            _ => null,
        };
        RememberEntitiesStore? rememberStore = report.RememberStore switch
        {
            "" or nameof(RememberEntitiesStore.DData) => RememberEntitiesStore.DData,
            nameof(RememberEntitiesStore.Eventsourced) => RememberEntitiesStore.Eventsourced,
            _ => null,
        };
        var replicated = new PluginSettings(system.Settings.Config).Ids;
        var hasPlugins = report.Plugins is not { } ids || (replicated.Contains(ids.Journal) && replicated.Contains(ids.SnapshotStore));
        if (stateStore is null || rememberStore is null || !hasPlugins || report.HasLease)
            return null;

        var own = ClusterSharding.Get(system).Settings;
        return new ClusterShardingSettings(
            role: report.Role.Length > 0 ? report.Role : null,
            rememberEntities: report.RememberStore.Length > 0,
            report.Plugins?.Journal ?? "",
            report.Plugins?.SnapshotStore ?? "",
            passivateIdleEntityAfter: TimeSpan.Zero,
            stateStore.Value,
            rememberStore.Value,
            own.ShardRegionQueryTimeout,
            own.TuningParameters,
            own.CoordinatorSingletonSettings.WithLeaseSettings(null),
            leaseSettings: null);
    }
}
