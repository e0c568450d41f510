using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Sharding;
using Akka.Event;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Begins and ends the decommission of nodes. It is a state in the root, so it outlives the command and every node.</summary>
internal sealed class Decommissions(ILocalGroups self, ClusterMetadata root, Greeter greeter, Func<BroadcastMoves?> broadcast)
{
    /// <summary>How often a silent node is asked. The first question to a far region must also open a connection.</summary>
    private const int Rounds = 6;

    private volatile IReadOnlyList<string> _broadcastWaits = [];

    /// <summary>Why the draining nodes cannot leave before there is a new one; usually null.</summary>
    public string? Shortage => Copy.Draining is [_, ..] draining ? WhyTooFew(Copy, draining, areDead: false) : null;

    /// <summary>One line for each retired group or keyspace that keeps a living node from leaving. Its copies cannot move.</summary>
    public IEnumerable<string> RetiredObstacles =>
        from retired in Copy.Draining.Count > 0 ? RetiredGroup.In(Copy) : []
        where retired.IsRetired && retired.Records.SelectMany(record => record.Nodes).Intersect(retired.Nodes).Any(Copy.IsLeaving)
        select retired.Line;

    private RootCopy Copy => root.Local.Copy;

    // The other promises need only enough nodes, without which no decommission can end.
    private IEnumerable<KeyspaceSettings> SurvivingKeyspaces =>
        self.Balancers.Where(each => each.Keyspace.Map is not null).Select(each => each.Settings).Where(each => each.SurvivesRegion);

    /// <summary>Marks the nodes, so that the placers move their copies. Nothing changes when the call is refused.</summary>
    /// <param name="mayBreakPromises">The operator's override. Dead nodes need none, because their copies are gone anyway.</param>
    public async Task BeginAsync(IReadOnlyCollection<NodeId> nodes, bool isDead, bool mayBreakPromises = false)
    {
        var up = await root.UpAsync().ConfigureAwait(false);
        for (var round = 1; round < Rounds && !isDead && (!nodes.All(up.Contains) || WhyForceIsNeeded(Copy) is not null); round++)
            up = up.Union(await root.UpAsync().ConfigureAwait(false)).ToHashSet();
        if (isDead && nodes.FirstOrDefault(node => up.Contains(node) && !Copy.IsGone(node)) is { IsNone: false } alive)
            throw Refused($"{alive} answers, so it is not dead: leave out --dead");
        if (isDead && root.Local.Identity is null)
        {
            await greeter.RunAsync(() => greeter.DeclareDead(nodes)).ConfigureAwait(false);
            if (root.Local.Identity is null)
                return;
        }

        await root.Table.ChangeAsync(copy =>
        {
            List<NodeRecord> next = [.. nodes.Where(node => isDead ? !copy.IsGone(node) : !copy.IsLeaving(node)).Select(RecordIn)];
            if (!isDead && next.Find(node => !up.Contains(node.Name)) is { } silent)
                throw Refused($"{silent.Name} does not answer: start it, or add --dead if the machine is gone");

            // A root in doubt must hear of dead nodes, however few remain.
            if (next.Exists(node => !node.IsLeaving) && (copy.Cluster.IsSettled || !isDead) && WhyTooFew(copy, nodes, isDead) is { } why)
                throw Refused(why);
            if (next.Count > 0 && WhyForceIsNeeded(copy) is { } breach)
                throw Refused($"{breach}: start another node first, or add --force");
            return next.SelectMany(node => RowsOf(node with { State = NodeState.Draining, IsDead = isDead }));

            NodeRecord RecordIn(NodeId name) => copy.Node(name) ?? (copy.Groups.Values.Any(group => group.Nodes.Contains(name))
                ? new NodeRecord(new NodeCard(name), NodeState.Joining)
                : throw Unknown(name));
        }).ConfigureAwait(false);

        // A promise that the nodes cannot keep anyway is no reason to refuse.
        string? WhyForceIsNeeded(RootCopy copy) => isDead || mayBreakPromises ? null : (
            from keyspace in SurvivingKeyspaces
            let present = keyspace.Nodes.Where(node => !copy.IsLeaving(node)).ToList()
            let remaining = present.Except(nodes).ToList()
            let answering = remaining.FindAll(up.Contains)
            let breach = BreachOf(keyspace, answering, nodes)
            let isCause = BreachOf(keyspace, [.. answering.Union(present.Intersect(nodes))], nodes) is null
                || (BreachOf(keyspace, present, nodes) is null && BreachOf(keyspace, remaining, nodes) is not null)
            where breach is not null && isCause
            select breach).FirstOrDefault();
    }

    /// <summary>Lets a draining node hold copies again.</summary>
    public Task CancelAsync(NodeId name) => root.Table.ChangeAsync(copy => copy.Node(name) switch
    {
        null => throw Unknown(name),
        { IsGone: true } =>
            throw Refused($"the decommission of {name} is final: start the node with an empty data folder to add it again"),
        { State: NodeState.Draining } node => [(node with { State = NodeState.Active }).ToRow()],
        _ => [],
    });

    public async Task<DecommissionProgress> ProgressAsync(NodeId name)
    {
        if (!Copy.Cluster.IsSettled)
            return new DecommissionProgress(name, false, root.Local.Condition is { Length: > 0 } condition ? [condition] : []);
        return (Copy.IsLeaving(name) ? Copy : await root.Table.ReadAsync().ConfigureAwait(false)).Node(name) switch
        {
            null => throw Unknown(name),
            { State: NodeState.Removed } => new DecommissionProgress(name, true, []) { Warnings = WarningsFor(name) },
            { State: NodeState.Draining } node =>
                new DecommissionProgress(name, false, await WaitingAsync(node).ConfigureAwait(false)) { Warnings = WarningsFor(name) },
            _ => throw Refused($"{name} is not being decommissioned"),
        };
    }

    /// <summary>Removes the draining nodes that no group needs any more. The leader of the root runs it.</summary>
    public async Task EndAsync()
    {
        var before = Copy;
        foreach (var node in before.Nodes.Values.Where(node => node.State is NodeState.Draining && before.Cluster.IsSettled))
        {
            if (await ObstaclesAsync(node).ConfigureAwait(false) is [])
                await root.Table.ChangeAsync(copy => Removed(copy, node)).ConfigureAwait(false);
        }

        // A leader that had not heard of the decommission may have taken the node in since it was asked.
        IEnumerable<RootRow> Removed(RootCopy copy, NodeRecord node) =>
            copy.Cluster == before.Cluster && copy.VersionOf(node.Name) == before.VersionOf(node.Name)
            && copy.Groups.Values.All(group => !group.Nodes.Contains(node.Name) || group == before.Group(group.Group))
                ? RowsOf(node with { State = NodeState.Removed })
                : [];
    }

    /// <summary>One round of <see cref="BroadcastMoves"/>. Every node runs it, because only members can change a group.</summary>
    public async Task MoveBroadcastAsync(ILoggingAdapter log)
    {
        var copy = Copy;
        var draining = copy.Draining;

        // A member with an old copy may have taken a node in after its decommission. In an old copy, a removed name may be in use again.
        var dead = copy.Nodes.Values.Where(node => node.State is NodeState.Removed ? root.Local.IsCurrent : node.IsDead);
        List<NodeId> holders = [.. draining.Where(node => copy.Groups.Values.Any(group => group.Nodes.Contains(node)))];
        var waits = !copy.Cluster.IsSettled ? [] : await broadcast()!.RoundAsync(
            draining, [.. dead.Select(node => node.Name)], [.. copy.Usable.Select(node => node.Name)], holders).ConfigureAwait(false);
        waits = draining.Count > 0 ? waits : [];
        foreach (var line in waits.Except(_broadcastWaits))
            log.Info("a decommission waits for {0}", line);
        _broadcastWaits = waits;
    }

    private static IEnumerable<RootRow> RowsOf(NodeRecord node) => node.Former.Append(node.Card.Incarnation).Distinct()
        .Where(folder => folder != default && node.IsGone)
        .Select(folder => new RootRow(NodeRecord.TombstoneOf(folder), [])).Append(node.ToRow());

    private static string? BreachOf(KeyspaceSettings keyspace, IReadOnlyCollection<NodeId> remaining, IEnumerable<NodeId> leaving) =>
        KeyspacePromise.Breach(keyspace, home: "", remaining) is { } breach
            ? $"without {string.Join(", ", leaving)}, keyspace '{keyspace.Name}' breaks its promise {KeyspacePromise.TextOf(keyspace)}, "
                + $"because each shard {breach}"
            : null;

    private List<string> WarningsFor(NodeId node) =>
    [
        .. SurvivingKeyspaces
            .Select(keyspace => BreachOf(keyspace, [.. keyspace.Nodes.Except([node, .. keyspace.Leaving])], [node])).OfType<string>(),
    ];

    private KeyNotFoundException Unknown(NodeId name) =>
        new($"the cluster has no node '{name}': it has {string.Join(", ", root.Local.Nodes)}");

    /// <summary>The shards that must stay in one region, with their keyspace and their home.</summary>
    private Dictionary<GroupId, (KeyspaceSettings Keyspace, string Home)> RegionalShards() => (
        from balancer in self.Balancers
        let keyspace = balancer.Settings
        from shard in balancer.Keyspace.Map?.Groups ?? []
        where !keyspace.IsAlone && keyspace.RegionOfHome(shard.Home).Length > 0
        select (shard.Group, (keyspace, shard.Home))).ToDictionary();

    /// <param name="areDead">True when the operator declares these nodes dead now.</param>
    private string? WhyTooFew(RootCopy copy, IReadOnlyCollection<NodeId> leaving, bool areDead)
    {
        foreach (var node in leaving)
        {
            if (broadcast()?.FixedGroupsWith(node) is [var group, ..])
                return $"{node} is a fixed member of broadcast group '{group.Id}': first {BroadcastTroubles.ChangeMembers(group)}";
        }

        List<NodeId> usable = [.. copy.Usable.Select(node => node.Name)];
        var homes = self.Balancers.SelectMany(balancer => balancer.NodesOfShards()).ToDictionary();
        var regional = RegionalShards();
        foreach (var group in copy.Groups.Values.Where(group => group.Nodes.Any(Leaves) || group.Left.Any(IsStillDraining)))
        {
            var needed = Math.Max(group.LeastCopies, self.SettingsOf(group.Group)?.MinInView ?? 1);
            var remaining = group.Nodes.Union(homes.GetValueOrDefault(group.Group, usable)).Count(node => !Leaves(node));
            var isRegional = regional.TryGetValue(group.Group, out var shard);
            if (isRegional && IsLostWithRegion(group))
                needed = shard.Keyspace.NodesNeededIn(shard.Home);
            if (remaining >= needed)
                continue;
            var names = string.Join(", ", leaving);
            if (!isRegional)
                return $"group '{group.Group}' needs {needed} nodes, and would have {remaining} without {names}: start a new node first";
            var region = shard.Keyspace.RegionOfHome(shard.Home);
            var mayClose = shard.Keyspace.HasHomes && !group.Nodes.Any(IsDead);
            return $"keyspace '{shard.Keyspace.Name}' needs {needed} nodes in region {region}, and would have {remaining} without {names}: "
                + $"first start {needed - remaining} more there{(mayClose ? $", or run 'actors regions close {region}'" : "")}";
        }

        return null;

        // Such a shard has no copy to keep. It begins again with as few nodes as in a new region, and has none of the dead ones then.
        bool IsLostWithRegion(PlaceRecord group) =>
            group.Nodes.All(IsDead) || (!group.Nodes.Any(Leaves) && group.Left.Where(IsStillDraining).All(IsDead));

        bool IsDead(NodeId node) => (areDead && leaving.Contains(node)) || copy.Node(node) is { IsDead: true };

        bool Leaves(NodeId node) => leaving.Contains(node) || copy.IsLeaving(node);

        // A node that has left a group waits until the group has all its copies again.
        bool IsStillDraining(NodeId node) => leaving.Contains(node) && copy.Node(node) is { State: NodeState.Draining };
    }

    private async Task<IReadOnlyList<string>> BroadcastObstaclesAsync(BroadcastMoves moves, NodeId node)
    {
        try
        {
            var groups = await moves.AgreedGroupsWithAsync(node).ConfigureAwait(false);
            var lines = groups.Select(group => $"broadcast group '{group}': {node} is still a member; the members log what they wait for");
            return groups.Count == 0 ? [] : [.. lines, .. _broadcastWaits];
        }
        catch (OperationFailedException e)
        {
            return [e.Message];
        }
    }

    private async Task<IReadOnlyList<string>> WaitingAsync(NodeRecord node) =>
    [
        .. new[] { root.Local.Condition, Shortage ?? "" }.Where(line => line.Length > 0),
        .. await ObstaclesAsync(node).ConfigureAwait(false),
    ];

    // The groups that the records name come first. All others are asked only once, at the end.
    private async Task<IReadOnlyList<string>> ObstaclesAsync(NodeRecord node)
    {
        if (node is { IsDead: false, Card.EdgeAddresses.Length: > 0 })
            return [$"{node.Name} serves its viewers until DNS has forgotten it and their connections have ended"];
        var retired = RetiredGroup.In(Copy);
        var regional = RegionalShards();
        foreach (var groups in Copy.Groups.Values.GroupBy(group => group.Nodes.Contains(node.Name)).OrderByDescending(named => named.Key))
        {
            if ((await Task.WhenAll(groups.Select(ObstacleAsync)).ConfigureAwait(false)).OfType<string>().ToList() is [_, ..] obstacles)
                return [.. obstacles.Distinct()];
        }

        return broadcast() is { } moves ? await BroadcastObstaclesAsync(moves, node.Name).ConfigureAwait(false) : [];

        async Task<string?> ObstacleAsync(PlaceRecord group)
        {
            // A lost region may begin again with fewer nodes than copies. The status warns if that breaks a promise.
            if (node.IsDead && regional.TryGetValue(group.Group, out var shard))
                group = group with { Copies = Math.Min(group.Copies, KeyspaceRegions.NodesOf(shard.Keyspace, shard.Home).Count) };
            var departure = await Departure.CheckAsync(self.ClientOf(group.Group), group, node.Name).ConfigureAwait(false);
            if (departure.Obstacle is null || (departure.IsUnknown && node.IsDead))
                return null;
            return retired.Find(each => each.Has(group.Group))?.Line ?? $"{group.Group}: {departure.Obstacle}";
        }
    }
}
