using System.Diagnostics;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Wire;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Carries out the <see cref="Placement"/> of all keyspaces. It runs on every node, and acts on the node that leads the group with their maps.</summary>
/// <remarks>Two balancers at once do no harm: the groups decide on their members, and the next look shows what they have decided.</remarks>
/// <param name="replication">The groups of this node.</param>
/// <param name="keyspaces">The keyspaces.</param>
/// <param name="movers">By keyspace, what can confirm the range of a shard.</param>
/// <param name="replaceAfter">How long a node must be down before other nodes take its place.</param>
/// <param name="log">Gets a line for each step.</param>
internal sealed class ShardBalancer(IReplication replication, IReadOnlyList<KeyspaceSettings> keyspaces, IReadOnlyDictionary<string, RangeMover> movers, TimeSpan replaceAfter, ILoggingAdapter log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IntervalPerShard = TimeSpan.FromMilliseconds(5);     // the balancer asks every node about every shard
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan JoinLimit = TimeSpan.FromMinutes(1);       // a node that has not begun to fetch the data by then cannot join at present

    private readonly Dictionary<NodeId, long> _seen = [];                       // when each node last answered
    private readonly Dictionary<GroupId, (NodeId Node, long At)> _joining = []; // the nodes that were asked to join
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
            catch (Exception e) when (e is KeyNotFoundException or InvalidOperationException or OperationFailedException or MalformedException)
            {
                log.Debug("the shards cannot be balanced now: {0}", e.Message);     // the node starts or stops
            }

            await Task.Delay(Interval + (shards * IntervalPerShard), end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Takes the next steps, and returns how many shards it looked at.</summary>
    private async Task<int> BalanceAsync()
    {
        if (!await LeadsMapsAsync(replication).ConfigureAwait(false))
        {
            lock (_seen)
                _seen.Clear();      // another node may have acted meanwhile
            return 0;
        }

        var (count, isOn) = (0, await BalanceSwitch.IsOnAsync(replication).ConfigureAwait(false) is true);
        foreach (var keyspace in keyspaces)
        {
            await RecoverAsync((Keyspace)replication.Keyspace(keyspace.Name)).ConfigureAwait(false);
            var (homes, looks) = await SurveyAsync(keyspace).ConfigureAwait(false);
            count += looks.Count;
            await Task.WhenAll(looks.Where(shard => shard.IsInDoubt).Select(shard => ConfirmAsync(movers[keyspace.Name], shard.Shard.Group))).ConfigureAwait(false);
            if (!isOn)
                continue;
            var steps = homes.SelectMany(home => home.Placement.Plan(home.Shards)).ToList();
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
        var (homes, _) = await SurveyAsync(keyspaces.First(settings => settings.Name == keyspace)).ConfigureAwait(false);
        var (placement, shards) = homes.First(home => home.Shards.Any(placed => placed.Group == shard));
        return placement.Why(shard, shards);
    }

    /// <summary>Looks at all shards. Those of one home share its nodes.</summary>
    private async Task<(IReadOnlyList<(Placement Placement, IReadOnlyList<PlacedShard> Shards)> Homes, IReadOnlyList<ShardLook> Looks)> SurveyAsync(KeyspaceSettings keyspace)
    {
        var homeOf = ((Keyspace)replication.Keyspace(keyspace.Name)).Map?.Groups.ToDictionary(shard => shard.Group, shard => shard.Home) ?? [];
        var shards = await Task.WhenAll(homeOf.Keys.Select(LookAtAsync)).ConfigureAwait(false);
        var drained = await BalanceSwitch.DrainedAsync(replication).ConfigureAwait(false) ?? throw new OperationFailedException(Outcome.Unavailable, $"group '{ShardMaps.Group}' does not answer");
        lock (_seen)
        {
            var now = Stopwatch.GetTimestamp();
            foreach (var node in keyspace.Nodes)
                _seen.TryAdd(node, now);
            var up = shards.SelectMany(shard => shard.Answered).ToHashSet();
            var unused = _seen.Where(node => Stopwatch.GetElapsedTime(node.Value) > replaceAfter).Select(node => node.Key).Concat(drained.Select(node => new NodeId(node))).ToHashSet();
            return ([.. shards.GroupBy(shard => homeOf[shard.Shard.Group], shard => shard.Shard).Select(home => (PlacementOf(keyspace.NodesOf(home.Key), home), (IReadOnlyList<PlacedShard>)[.. home]))], shards);

            Placement PlacementOf(IReadOnlyList<NodeId> nodes, IEnumerable<PlacedShard> held)
                => new(keyspace.CopiesWanted, nodes.Where(up.Contains).ToHashSet(), unused.Concat(held.SelectMany(shard => shard.Nodes).Except(nodes)).ToHashSet(), keyspace.ZoneOf);
        }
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
        => (await replication.StatusAsync(ShardMaps.Group, Patience).ConfigureAwait(false)).FirstOrDefault(replica => replica.Node == replication.Node)?.Role is ReplicaRole.Primary;

    private async Task<ShardLook> LookAtAsync(GroupId group)
    {
        var replicas = await replication.StatusAsync(group, Patience).ConfigureAwait(false);
        var primary = replicas.Where(replica => replica.Role is ReplicaRole.Primary).MaxBy(replica => replica.Epoch);
        IReadOnlyList<NodeId> members = primary?.Members ?? [];
        lock (_seen)
        {
            foreach (var replica in replicas)
                _seen[replica.Node] = Stopwatch.GetTimestamp();
            if (_joining.TryGetValue(group, out var joining) && (members.Contains(joining.Node) || Stopwatch.GetElapsedTime(joining.At) > JoinLimit))
                _joining.Remove(group);
            var placed = new PlacedShard(group, primary?.Node ?? default, members, primary?.Nodes is { Count: > 0 } nodes ? nodes : members, primary?.Learners.Count > 0 || _joining.ContainsKey(group)) { EntriesPerSecond = primary?.EntriesPerSecond ?? 0 };
            return new ShardLook(placed, [.. replicas.Select(replica => replica.Node)], primary?.Condition == ShardMachine.InDoubt, primary?.StateBytes ?? 0);
        }
    }

    private async Task TakeAsync(PlacementStep step)
    {
        var (what, refusal) = step.Action switch
        {
            PlacementAction.Join => ("joins", await replication.JoinAsync(step.Group, step.Node, StepLimit).ConfigureAwait(false)),
            PlacementAction.Remove => ("leaves", await replication.RemoveAsync(step.Group, step.Node, StepLimit).ConfigureAwait(false)),
            _ => ("leads", await replication.TransferAsync(step.Group, step.Node, StepLimit).ConfigureAwait(false)),
        };
        if (refusal.Length > 0)
        {
            log.Warning("balance: {0} does not change: {1}", step.Group, refusal);
            return;
        }

        log.Info("balance: {0} {1} {2}", step.Node, what, step.Group);
        if (step.Action is not PlacementAction.Join)
            return;
        lock (_seen)
            _joining[step.Group] = (step.Node, Stopwatch.GetTimestamp());
    }

    /// <summary>What the replicas of a shard say about it.</summary>
    private sealed record ShardLook(PlacedShard Shard, IReadOnlyList<NodeId> Answered, bool IsInDoubt, long Bytes);
}
