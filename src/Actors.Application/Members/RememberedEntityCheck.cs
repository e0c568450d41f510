using Actors.Hosting;
using Actors.Replication;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Microsoft.Extensions.Hosting;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Members;

/// <summary>Ends a process whose sharding would look for remembered entities in Akka's default store, while a journal has them.</summary>
internal sealed class RememberedEntityCheck(
    ActorSystem system, JournalViews journals, IHostApplicationLifetime? host, RefusedProcess process)
{
    private const string Store = "akka.cluster.sharding.remember-entities-store";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> _checked = [];

    /// <summary>Code may start a region at any time.</summary>
    public void Start(Jobs jobs) => jobs.Repeat("look for remembered entities", Interval, CheckAsync);

    private async Task CheckAsync(CancellationToken stop)
    {
        if (!system.HasExtension<ClusterSharding>())
            return;
        foreach (var name in ClusterSharding.Get(system).ShardTypeNames.Except(_checked).ToList())
        {
            if (await IsInUnusedJournalAsync(name, stop).ConfigureAwait(false))
            {
                process.End(host, system.Log, $"the journal has remembered entities of '{name}', which sharding would not start: "
                    + $"set {Store} = eventsourced, or ddata to forget them");
            }

            _checked.Add(name);
        }
    }

    private async Task<bool> IsInUnusedJournalAsync(string name, CancellationToken stop)
    {
        var region = ClusterSharding.Get(system).ShardRegion(name) as ActorRefWithCell;
        var settings = region?.Underlying.Props.Arguments.OfType<ClusterShardingSettings>().FirstOrDefault();
        if (settings is not { RememberEntities: true, RememberEntitiesStore: RememberEntitiesStore.DData })
            return false;
        if (settings.StateStoreMode is StateStoreMode.Persistence)      // with it, Akka takes the journal whatever the store is
            return false;
        var prefix = $"{ShardingActors.ShardIdPrefix}{name}Shard/";
        foreach (var journal in journals.All())
        {
            if ((await journal.IdsAsync(prefix, after: "", limit: 1, onlyWithSkipped: false, stop).ConfigureAwait(false)).Ids.Count > 0)
                return true;
        }

        return false;
    }
}
