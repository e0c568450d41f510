using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Event;

namespace Actors.Sharding;

/// <summary>Gives each open region with enough nodes a shard, and takes the shards of closed regions away.</summary>
/// <remarks>It decides from the map and the present nodes, so any node can continue after any step.</remarks>
internal sealed class RegionReconciler(Func<KeyspaceSettings> present, Keyspace keyspace, ILoggingAdapter log)
{
    /// <summary>True when a shard of the region has any row.</summary>
    /// <exception cref="OperationFailedException">A shard does not answer.</exception>
    public static async Task<bool> HasKeysAsync(ShardMap map, string region, Func<GroupId, GroupHandle> clientOf)
    {
        var shards = map.Shards.Where(shard => shard.Home == region);
        return (await Task.WhenAll(shards.Select(shard => IsEmptyAsync(clientOf(shard.Group)))).ConfigureAwait(false)).Contains(false);

        static async Task<bool> IsEmptyAsync(GroupHandle shard)
        {
            var reply = await shard.Operations.SubmitAsync(Operation.Describe(looksForKeys: true), null).ConfigureAwait(false);
            return reply.Outcome is Outcome.Ok
                ? StateFacts.Of(reply).IsEmpty
                : throw new OperationFailedException(Outcome.Unavailable, $"{shard.Id} cannot say whether it has keys: {reply.Error}");
        }
    }

    /// <summary>Takes the next steps for each region. One that fails does not hold up the others.</summary>
    /// <param name="mayExtend">False while balancing is off.</param>
    public async Task ContinueAsync(IReadOnlyList<GroupSurvey> shards, bool mayExtend, CancellationToken stop)
    {
        var settings = present();
        if (keyspace.Map is not { } map || !settings.KnowsNodes)
            return;
        var up = shards.SelectMany(shard => shard.Answered).ToHashSet();
        var led = shards.Where(shard => !shard.Group.Primary.IsNone).Select(shard => shard.Group.Id).ToHashSet();
        foreach (var region in settings.Homes.Union(map.Groups.Select(group => group.Home)).Where(home => home.Length > 0))
        {
            var nodes = KeyspaceRegions.NodesOf(settings, region);
            if (map.HasShardIn(region))
            {
                if (map.IsClosed(region))
                    await TryAsync($"region {region} gives its shards up", CloseAsync(region, stop)).ConfigureAwait(false);
            }
            else if (map.IsClosed(region) || nodes.Count == 0)
            {
                if (map.ReleaseSpares(region) != map)
                    await ChangeAsync($"region {region} releases its groups", next => next.ReleaseSpares(region)).ConfigureAwait(false);
            }
            else if (mayExtend && nodes.Count(up.Contains) >= settings.NodesNeededIn(region) && map.CanExtend(region, led.Contains))
            {
                var staying = settings with { Nodes = [.. settings.Nodes.Except(settings.Leaving)] };
                await ChangeAsync($"region {region} gets a shard", next => next.Extend(region, staying)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Merges the shards into one, and then gives its range away. So the last decision closes the whole region at once.</summary>
    private async Task CloseAsync(string region, CancellationToken stop)
    {
        while (await keyspace.Table!.ReadAsync().ConfigureAwait(false) is var map && map.IsClosed(region) && map.HasShardIn(region))
        {
            if (await HasKeysAsync(map, region, shard => (GroupHandle)keyspace.Group(shard)).ConfigureAwait(false))
            {
                await keyspace.Table.ChangeAsync(next => next.HasShardIn(region) ? next.Open(region) : next).ConfigureAwait(false);
                throw new OperationFailedException(Outcome.Failed, "it has keys, and stays open");
            }

            await keyspace.MergeAsync(map.Shards.Last(shard => shard.Home == region).Group, stop).ConfigureAwait(false);
        }
    }

    private Task ChangeAsync(string what, Func<ShardMap, ShardMap> change) => TryAsync(what, keyspace.Table!.ChangeAsync(change));

    private async Task TryAsync(string what, Task change)
    {
        try
        {
            await change.ConfigureAwait(false);
            log.Info("keyspace '{0}': {1}", keyspace.Name, what);
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException)
        {
            log.Warning("keyspace '{0}': {1} later: {2}", keyspace.Name, what, e.Message);
        }
    }
}
