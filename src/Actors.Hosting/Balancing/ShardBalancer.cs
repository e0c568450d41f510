using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Sharding;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Lets the <see cref="CopyPlacer"/> and the <see cref="ShardReshaper"/> work on all keyspaces. It runs on every node, and acts on the node that leads the group with their maps.</summary>
/// <param name="replication">The groups of this node.</param>
/// <param name="keyspaces">The keyspaces.</param>
/// <param name="movers">By keyspace, what can confirm the range of a shard.</param>
/// <param name="replaceAfter">How long a node must be down before other nodes take its place.</param>
/// <param name="log">Gets a line for each step.</param>
internal sealed class ShardBalancer(IReplication replication, IReadOnlyList<KeyspaceSettings> keyspaces, IReadOnlyDictionary<string, RangeMover> movers, TimeSpan replaceAfter, ILoggingAdapter log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IntervalPerShard = TimeSpan.FromMilliseconds(5);     // the balancer asks every node about every shard

    private readonly CopyPlacer _placer = new(id => (GroupHandle)replication.Group(id), TimeProvider.System, replaceAfter);
    private readonly Dictionary<string, ShardReshaper> _reshapers = keyspaces.ToDictionary(settings => settings.Name, settings => new ShardReshaper(settings, (Keyspace)replication.Keyspace(settings.Name), log));

    public async Task RunAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var shards = 0;
            try
            {
                shards = await BalanceAsync().ConfigureAwait(false);
            }
            catch (Exception e) when (e is KeyNotFoundException or OperationFailedException)
            {
                log.Debug("the shards cannot be balanced now: {0}", e.Message);     // the node starts or stops
            }
            catch (Exception e) when (!end.IsCancellationRequested)
            {
                log.Error(e, "balancing the shards failed, and is tried again");
            }

            await Task.Delay(Interval + (shards * IntervalPerShard), end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Takes the next steps, and returns how many shards it looked at.</summary>
    private async Task<int> BalanceAsync()
    {
        if (!await LeadsMapsAsync(replication).ConfigureAwait(false))
        {
            _placer.Rest();
            return 0;
        }

        var (count, isOn) = (0, await BalanceSwitch.IsOnAsync(replication).ConfigureAwait(false) is true);
        foreach (var keyspace in keyspaces)
        {
            await RecoverAsync((Keyspace)replication.Keyspace(keyspace.Name)).ConfigureAwait(false);
            var survey = await SurveyAsync(keyspace).ConfigureAwait(false);
            var looks = survey.Looks;
            count += looks.Count;
            await Task.WhenAll(looks.Where(shard => shard.IsInDoubt).Select(shard => ConfirmAsync(movers[keyspace.Name], shard.Shard.Group))).ConfigureAwait(false);
            if (!isOn)
                continue;
            var steps = survey.Plan();
            await Task.WhenAll(steps.Select(TakeAsync)).ConfigureAwait(false);
            if (steps.Count == 0 && !looks.Any(shard => shard.Shard.IsChanging))
                _reshapers[keyspace.Name].Continue(looks.ToDictionary(look => look.Shard.Group, look => (look.Bytes, look.Shard.EntriesPerSecond)));
        }

        return count;
    }

    private async Task RecoverAsync(Keyspace keyspace)
    {
        if (keyspace.Map is not { } map || await keyspace.Table!.LossAsync().ConfigureAwait(false) is var loss && loss <= map.LossAt)
            return;
        try
        {
            await movers[keyspace.Name].RecoverAsync(loss, map).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            log.Warning("keyspace '{0}': the map may be an earlier one, so no range is handed over: {1}", keyspace.Name, e.Message);
        }
    }

    /// <summary>The nodes that may hold shards.</summary>
    public IReadOnlySet<NodeId> Nodes { get; } = keyspaces.SelectMany(keyspace => keyspace.Nodes).ToHashSet();

    /// <summary>What happens to a shard next, or what keeps it where it is.</summary>
    public async Task<string> WhyAsync(string keyspace, GroupId shard)
    {
        if (await BalanceSwitch.IsOnAsync(replication).ConfigureAwait(false) is false)
            return "balancing is off ('actors balance on')";
        return (await SurveyAsync(keyspaces.First(settings => settings.Name == keyspace)).ConfigureAwait(false)).Why(shard);
    }

    private async Task<ShardSurvey> SurveyAsync(KeyspaceSettings keyspace)
    {
        var drained = await BalanceSwitch.DrainedAsync(replication).ConfigureAwait(false) ?? throw new OperationFailedException(Outcome.Unavailable, $"group '{ShardMaps.Group}' does not answer");
        return await _placer.SurveyAsync(keyspace, ((Keyspace)replication.Keyspace(keyspace.Name)).Map, drained.Select(node => new NodeId(node))).ConfigureAwait(false);
    }

    private async Task ConfirmAsync(RangeMover mover, GroupId shard)
    {
        try
        {
            await mover.ConfirmAsync(shard).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            log.Warning("the range of {0} cannot be confirmed now: {1}", shard, e.Message);
        }
    }

    /// <summary>True on the node that leads the group with the maps.</summary>
    public static async Task<bool> LeadsMapsAsync(IReplication replication)
        => (await replication.StatusAsync(ShardMaps.Group, CopyPlacer.Patience).ConfigureAwait(false)).FirstOrDefault(replica => replica.Node == replication.Node)?.Role is ReplicaRole.Primary;

    private async Task TakeAsync(PlacementStep step)
    {
        if (await _placer.TakeAsync(step).ConfigureAwait(false) is { Length: > 0 } refusal)
            log.Warning("balance: {0} does not change: {1}", step.Group, refusal);
        else
            log.Info("balance: {0} {1} {2}", step.Node, step.Action switch { PlacementAction.Join => "joins", PlacementAction.Remove => "leaves", _ => "leads" }, step.Group);
    }
}
