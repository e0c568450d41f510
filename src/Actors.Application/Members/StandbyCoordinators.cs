using System.Collections.Concurrent;
using Actors.Hosting.Monitoring;
using Actors.Replication;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Event;

namespace Actors.Persistence.Members;

/// <summary>Runs the coordinators and replicators for the entities that only other members have.</summary>
/// <remarks>
/// Akka expects both on each member with the entity's role. It starts them only with a region, so a region is started, held and stopped.
/// </remarks>
internal sealed class StandbyCoordinators(ActorSystem system, MemberPrograms programs, RegionHolds holds)
{
    /// <summary>The name of a type without entities, which is started only for its replicator.</summary>
    private const string Placeholder = "actors-standby";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<(string Name, CoordinatorReport Coordinator)> _seen = [];
    private readonly ConcurrentDictionary<string, CoordinatorReport> _started = [];

    /// <summary>Call it when the program has started its own regions.</summary>
    public void Start(Jobs jobs) => jobs.Repeat("coordinate the entities of other members", Interval, ReviewAsync);

    /// <summary>True when this member has started the coordinator with other settings. Akka cannot replace it.</summary>
    public bool IsOutdated(string name, CoordinatorReport wanted) => _started.TryGetValue(name, out var started) && started != wanted;

    private async Task ReviewAsync(CancellationToken stop)
    {
        var cluster = Cluster.Get(system);
        var entities = programs.Peers().SelectMany(peer => peer.Program is { IsAdmitted: true } program ? program.Entities : []);
        foreach (var (name, _, coordinator) in entities)
        {
            if (coordinator is null || !_seen.Add((name, coordinator)))
                continue;
            var hasRole = coordinator.Role.Length == 0 || cluster.SelfRoles.Contains(coordinator.Role);
            var hasRegion = system.HasExtension<ClusterSharding>() && ClusterSharding.Get(system).ShardTypeNames.Contains(name);
            if (hasRole && !hasRegion && RegionHolds.IsPossible)
                await StandByAsync(name, coordinator, stop).ConfigureAwait(false);
        }
    }

    private async Task StandByAsync(string name, CoordinatorReport coordinator, CancellationToken stop)
    {
        if (CoordinatorSettings.SettingsOf(system, coordinator) is { } settings)
        {
            await StartWithoutRegionAsync(name, settings, stop).ConfigureAwait(false);
            _started.TryAdd(name, coordinator);
            Logging.GetLogger(system, this).Info("this member lacks the entity '{0}', but can run its coordinator", name);
        }
        else if (coordinator.NeedsReplicator())
        {
            var plain = new CoordinatorReport(coordinator.Role, nameof(StateStoreMode.DData), "", Plugins: null, HasLease: false);
            await StartWithoutRegionAsync(Placeholder, CoordinatorSettings.SettingsOf(system, plain)!, stop).ConfigureAwait(false);
        }
    }

    private async Task StartWithoutRegionAsync(string name, ClusterShardingSettings settings, CancellationToken stop)
    {
        var (sharding, hold) = (ClusterSharding.Get(system), holds.Hold(name));
        var extractor = HashCodeMessageExtractor.Create(maxNumberOfShards: 1, _ => null);
        await sharding.StartAsync(name, Props.Empty, settings, extractor).ConfigureAwait(false);
        await hold.Settings.WaitAsync(stop).ConfigureAwait(false);
        hold.StopIfHeld();
        while (sharding.ShardTypeNames.Contains(name))      // until then, the next start would get the stopped region
            await Task.Delay(TimeSpan.FromMilliseconds(10), stop).ConfigureAwait(false);
    }
}
