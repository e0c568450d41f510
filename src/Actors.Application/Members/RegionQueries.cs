using System.Collections.Concurrent;
using Actors.Hosting.Monitoring;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.Persistence.Monitoring;

/// <summary>Asks the shard regions of this process, by Akka's public queries. No entity is kept alive by that.</summary>
internal sealed class RegionQueries(ActorSystem system)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(400);

    private readonly ConcurrentDictionary<string, RegionCount> _counts = [];

    private IEnumerable<string> Names => system.HasExtension<ClusterSharding>() ? ClusterSharding.Get(system).ShardTypeNames : [];

    /// <summary>A region that does not answer in time has its last count.</summary>
    public async Task<IReadOnlyList<RegionCount>> CountAsync()
    {
        await Task.WhenAll(Names.Select(CountAsync)).WaitAsync(Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. _counts.Values.OrderBy(region => region.Name, StringComparer.Ordinal)];
    }

    /// <summary>True when the coordinator of each region answers without a member, whose shards can then start elsewhere.</summary>
    /// <param name="member">Null when a new process has its address. Any answer counts then.</param>
    public async Task<bool> HaveForgottenAsync(Address? member)
    {
        try
        {
            var asked = Names.Select(name => RegionOf(name).Ask<CurrentRegions>(GetCurrentRegions.Instance, Timeout));
            var answers = await Task.WhenAll(asked).ConfigureAwait(false);
            return answers.All(answer => answer.Regions.Count > 0 && !answer.Regions.Any(region => region == member));
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    private IActorRef RegionOf(string name) => ClusterSharding.Get(system).ShardRegion(name);

    // A late answer still counts for the next report.
    private async Task CountAsync(string name)
    {
        var stats = await RegionOf(name).Ask<ShardRegionStats>(GetShardRegionStats.Instance, 10 * Timeout).ConfigureAwait(false);
        _counts[name] = new RegionCount(name, stats.Stats.Count + stats.Failed.Count, stats.Stats.Values.Sum());
    }
}
