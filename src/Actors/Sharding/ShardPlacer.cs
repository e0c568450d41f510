using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Sharding;

/// <summary>Places the shards of all keyspaces together. The leader of the group with the maps runs it, without the root.</summary>
/// <param name="keyspaces">The present keyspaces of this node.</param>
/// <param name="balance">The operator's wishes.</param>
/// <param name="cluster">Null where the nodes are those of the settings.</param>
internal sealed class ShardPlacer(
    Func<IReadOnlyList<ShardBalancer>> keyspaces, Placer placer, BalanceSwitch balance, IShardNodes? cluster, TimeProvider time)
{
    private static readonly TimeSpan PausePerShard = TimeSpan.FromMilliseconds(5);     // a round asks every node about every shard

    private IEnumerable<NodeId> Leaving => cluster?.Leaving ?? [];

    private IEnumerable<NodeId> Nodes => keyspaces().SelectMany(keyspace => keyspace.Settings.Nodes).Distinct();

    /// <summary>Called while another node leads.</summary>
    public void Rest()
    {
        foreach (var keyspace in keyspaces())
            keyspace.Rest();
    }

    /// <summary>Surveys all shards, and takes the next steps.</summary>
    /// <exception cref="OperationFailedException">The group with the maps does not answer.</exception>
    public async Task PlaceAsync(CancellationToken stop)
    {
        if (keyspaces().Count == 0)
            return;
        var surveys = await SurveyAsync().ConfigureAwait(false);
        foreach (var survey in surveys)
            survey.Balancer.Recover(survey.Shards);

        var isOn = await balance.IsOnAsync().ConfigureAwait(false);
        var placement = PlacementOf(surveys);
        var steps = (isOn ? placement : OnlyDecommissions(placement)).Plan();
        await placer.TakeAsync(steps).ConfigureAwait(false);

        foreach (var survey in surveys)
            survey.Balancer.ReconcileRegions(survey.Shards, isOn);
        var changed = steps.Select(step => step.Group).ToHashSet();
        foreach (var survey in surveys.Where(survey => isOn && !survey.Shards.Any(shard => changed.Contains(shard.Group.Id))))
            survey.Balancer.Reshape(survey.Shards);

        // A round starts only one budget of joins. So a pause for all shards together would slow repairs down.
        var largest = surveys.Select(survey => survey.Shards.Count).DefaultIfEmpty().Max();
        await Task.Delay(largest * PausePerShard, time, stop).ConfigureAwait(false);
    }

    /// <summary>What happens to a shard next, or what keeps it where it is.</summary>
    public async Task<string> WhyAsync(GroupId shard) => await balance.IsOnAsync().ConfigureAwait(false)
        ? PlacementOf(await SurveyAsync().ConfigureAwait(false)).Why(shard)
        : "balancing is off ('actors balance on')";

    public async Task<IReadOnlyList<KeyspaceSurvey>> SurveyAsync()
    {
        var drained = await balance.DrainedAsync().ConfigureAwait(false);

        // A new machine may take the name of a decommissioned node, and must get shards.
        foreach (var removed in drained.Intersect(Leaving).Except(Nodes))
            await balance.DrainAsync(removed, isDrained: false).ConfigureAwait(false);
        var surveys = keyspaces().Select(keyspace => keyspace.SurveyAsync(placer, [.. drained, .. Leaving]));
        return await Task.WhenAll(surveys).ConfigureAwait(false);
    }

    public Placement PlacementOf(IReadOnlyList<KeyspaceSurvey> surveys)
    {
        var budget = cluster?.Joins ?? JoinBudget.Of(Nodes.Count(), surveys.Sum(survey => survey.Shards.Count), groups: 0);
        return new Placement([.. surveys.SelectMany(survey => survey.Sets)], budget.Shards)
        {
            Recorded = KnownCopies(),
            BalancesNodes = true,
        };
    }

    /// <summary>The first map of a keyspace, on the nodes with the fewest copies.</summary>
    /// <remarks>It leaves out the regions that are closed, or have too few nodes.</remarks>
    /// <exception cref="OperationFailedException">No region is left.</exception>
    public ShardMap FirstMapOf(KeyspaceSettings settings)
    {
        List<string> closed = settings.HasHomes ? [.. keyspaces().SelectMany(other => other.Keyspace.Map?.Closed ?? []).Distinct()] : [];
        var homes = settings.Homes.Except(closed).Where(home => KeyspaceRegions.Shortage(settings, home) is null)
            .Take(settings.Shards > 0 ? settings.Shards : int.MaxValue);        // further regions get their shards later
        settings = settings with { Nodes = [.. settings.Nodes.Intersect(homes.SelectMany(settings.NodesOf))] };
        if (settings.Nodes.Count == 0)
            throw new OperationFailedException(Outcome.Unavailable, $"no region has enough nodes for keyspace '{settings.Name}' yet");
        var load = new CopiesPerNode(KnownCopies().Select(copy => copy.Node));

        // The keyspaces of one configuration begin at the same moment. So each one leaves room for those before it.
        var pending = keyspaces().TakeWhile(other => other.Keyspace.Name != settings.Name).Where(other => other.Keyspace.Map is null);
        foreach (var other in pending.Select(other => other.Settings).Where(other => other.Nodes.Count > 0))
        {
            foreach (var node in ShardMap.Found(other, load).Shards.SelectMany(shard => shard.Nodes))
                load.Add(node);
        }

        return ShardMap.Found(settings, load) with { Closed = closed };
    }

    /// <summary>The recorded copies. A shard without a record counts on the nodes on which it begins.</summary>
    private List<(GroupId Group, NodeId Node)> KnownCopies()
    {
        var recorded = cluster?.Copies ?? [];
        var shards = keyspaces().SelectMany(each => each.Keyspace.Map?.Groups ?? []);
        var unrecorded = shards.ExceptBy(recorded.Select(copy => copy.Group), shard => shard.Group);
        return [.. recorded, .. unrecorded.SelectMany(shard => shard.Nodes, (shard, node) => (shard.Group, node))];
    }

    // A decommission is an order of its own, so it continues while balancing is off.
    private Placement OnlyDecommissions(Placement all) => all with
    {
        Sets = [.. all.Sets.Select(set => set with { Groups = [.. set.Groups.Where(shard => Leaving.Any(shard.Nodes.Contains))] })],
        BalancesNodes = false,
    };
}
