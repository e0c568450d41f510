using Actors.Balancing;
using Actors.Clustering;
using Actors.Membership;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>An operator who splits, merges and drains through <see cref="IClusterAdmin"/>. The shipped jobs do the work.</summary>
/// <param name="simulation">The run.</param>
/// <param name="settings">The keyspace.</param>
/// <param name="isCalm">True when no new order may begin.</param>
internal sealed class KeyspaceOperator(Simulation simulation, KeyspaceSettings settings, Func<bool> isCalm)
{
    private static readonly TimeSpan DrainPause = TimeSpan.FromMilliseconds(1_500);

    private readonly Dictionary<NodeId, int> _orders = [];      // those under way in the present run of each node

    /// <summary>True when each order has ended, or its node has crashed.</summary>
    public bool IsIdle => _orders.Values.All(count => count == 0);

    /// <summary>Splits or merges a shard at <paramref name="node"/> from time to time.</summary>
    /// <param name="node">The node.</param>
    /// <param name="random">Its random source.</param>
    /// <param name="pause">About the time between two orders.</param>
    /// <param name="isToAndFro">The same range leaves a group and comes back, again and again.</param>
    /// <param name="seen">Gets the node's map before each order.</param>
    public void Reshape(ClusterNode node, Random random, TimeSpan pause, bool isToAndFro, Action<ShardMap> seen)
    {
        _orders[node.Id] = 0;
        node.Jobs.Repeat("an operator reshapes", TimeSpan.Zero, async stop =>
        {
            await Task.Delay(pause * (0.5 + random.NextDouble()), node.Time, stop).ConfigureAwait(false);
            if (node.Balancers[0].Keyspace.Map is not { } map)
                return;
            seen(map);
            var shard = (isToAndFro ? map.Shards[^1] : map.Shards[random.Next(map.Shards.Count)]).Group;
            var isSplit = isToAndFro ? map.Shards.Count == 1 : random.Next(2) == 0;
            Order(node, () => isSplit ? node.Admin.SplitAsync(shard, stop) : node.Admin.MergeAsync(shard, stop));
        });
    }

    /// <summary>Drains one node after the other.</summary>
    public void Drain(ClusterNode node)
    {
        var random = simulation.RandomFor("drain");
        _orders[node.Id] = 0;
        node.Jobs.Repeat("an operator drains", DrainPause, stop =>
        {
            if (settings.Nodes.Count > settings.CopiesWanted && _orders[node.Id] == 0)
                Order(node, () => DrainAnotherAsync(node.Admin, random));
            return Task.CompletedTask;
        });
    }

    /// <summary>True when the balancer has nothing to do. The copies must then be where they belong.</summary>
    public async Task<bool> IsBalancedAsync(ClusterNode node)
    {
        var drained = (await node.Admin.GetBalanceAsync().ConfigureAwait(false)).Drained;
        var surveys = await node.ShardPlacer!.SurveyAsync().ConfigureAwait(false);
        if (node.ShardPlacer.PlacementOf(surveys).Plan().Count > 0 || !surveys[0].Shards.All(IsWhole))
            return false;
        var shards = surveys[0].Shards.Select(look => look.Group).ToList();
        var held = settings.Nodes.Except(drained).Select(other => shards.Count(shard => shard.Members.Contains(other))).ToList();
        var places = string.Join("; ", shards.Select(shard => $"{shard.Id} on {string.Join(", ", shard.Members)}"));
        simulation.World.Require(
            shards.TrueForAll(shard => shard.Members.Count == settings.CopiesWanted && !shard.Members.Intersect(drained).Any())
                && held.Max() - held.Min() <= 1,
            "Copies Where They Belong",
            $"with {settings.CopiesWanted} copies and [{string.Join(", ", drained)}] drained: {places}");
        return true;
    }

    private bool IsWhole(GroupSurvey look) =>
        look.Group is { IsSettled: true } shard && shard.Members.Count == shard.Nodes.Count
        && settings.Nodes.All(look.Answered.Contains);

    private async Task DrainAnotherAsync(IClusterAdmin admin, SeededRandom random)
    {
        foreach (var drained in (await admin.GetBalanceAsync().ConfigureAwait(false)).Drained)
            await admin.UndrainAsync(drained).ConfigureAwait(false);
        if (random.Chance(0.8))
            await admin.DrainAsync(settings.Nodes[random.Next(settings.Nodes.Count)]).ConfigureAwait(false);
    }

    private void Order(ClusterNode node, Func<Task> order)
    {
        if (isCalm())
            return;
        _orders[node.Id]++;
        node.Jobs.Start("an operator's order", async _ =>
        {
            try
            {
                await order().ConfigureAwait(false);
            }
            finally
            {
                _orders[node.Id]--;
            }
        });
    }
}
