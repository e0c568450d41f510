using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Moves and repairs the groups that are no shards, by the <see cref="Placement"/> of shards. The root's leader runs it.</summary>
internal sealed class GroupPlacer(ClusterNode self, LocalRoot local, RootKeeper keeper, TimeSpan replaceAfter, ILoggingAdapter log)
{
    /// <summary>The pause after a look that found no step, for example because a node does not know a group.</summary>
    private static readonly TimeSpan FruitlessPause = TimeSpan.FromSeconds(10);

    private readonly CopyPlacer _placer = new(self.ClientOf, self.Time, replaceAfter);
    private readonly Dictionary<GroupId, string> _refusals = [];
    private (long Cursor, long At) _fruitless;

    public async Task PlaceAsync()
    {
        var copy = local.Copy;
        if (_fruitless.Cursor == copy.Cursor && self.Time.GetElapsedTime(_fruitless.At) < FruitlessPause)
            return;
        var groups = copy.Groups.Values
            .Where(group => group is { Copies: > 0, Nodes.Count: > 0, Placing: not Placing.Shard })
            .Where(group => group.Placing is not Placing.Members || copy.IsReplacing(group)).ToList();

        // The groups are asked only when their records show work, so a quiet cluster sends nothing.
        List<NodeId> up = [.. local.Nodes.Where(node => keeper.SilenceOf(node) < RootKeeper.DownAfter)];
        var recorded = groups.Select(group => new PlacedShard(group.Group, group.Nodes[0], group.Nodes, group.Nodes, false));
        if (!Plan(copy, recorded.Select(group => new ShardLook(group, up, false, 0))).Any())
            return;
        var looks = await Task.WhenAll(groups.Select(group => _placer.LookAtAsync(group.Group, asksAll: true))).ConfigureAwait(false);
        var steps = Plan(copy, looks).ToList();
        if (steps.Count == 0 && looks.All(look => look.Shard is { IsChanging: false, Primary.IsNone: false }))
            _fruitless = (copy.Cursor, self.Time.GetTimestamp());
        await Task.WhenAll(steps.Select(TakeAsync)).ConfigureAwait(false);
    }

    // Groups with copies share their nodes evenly. Each other group is placed alone, so the system groups stay together.
    private IEnumerable<PlacementStep> Plan(RootCopy copy, IEnumerable<ShardLook> looks)
    {
        var usable = copy.Usable.Select(node => node.Name).ToHashSet();
        var kinds =
            from look in looks
            let record = copy.Groups[look.Shard.Group]
            let able = look.Answered.Where(node => usable.Contains(node) || look.Shard.Nodes.Contains(node)).ToHashSet()
            group (look.Shard, Record: record, Able: able)
                by record.Placing is Placing.Copies ? $"{record.Copies} {string.Join(' ', able.Intersect(usable))}" : $"{record.Group}";
        return kinds.SelectMany(kind =>
        {
            var (record, able) = (kind.First().Record, kind.SelectMany(each => each.Able).ToHashSet());
            var holders = kind.SelectMany(each => each.Shard.Nodes).ToHashSet();
            var gone = holders.Union(usable)
                .Where(node => copy.IsLeaving(node) || (record.Placing is not Placing.Members && keeper.SilenceOf(node) > replaceAfter))
                .ToHashSet();
            var staying = holders.Union(record.Placing is Placing.System ? usable : able).Except(gone).Count();
            return new Placement(CopiesOf(record, staying), able, gone, node => copy.Node(node)?.Card.FailureZone ?? node.Value)
                .Plan([.. kind.Select(each => each.Shard)]).Where(step => step.Action is not PlacementAction.Lead);
        });
    }

    // On two nodes, the root has two copies. It then needs both, but survives the loss of a disk.
    private static int CopiesOf(PlaceRecord group, int nodes) => group.Placing switch
    {
        Placing.Members => Math.Clamp(nodes, group.LeastCopies, group.Copies),
        Placing.System when nodes == 2 && group.Group == ReservedGroups.Root => Math.Max(group.LeastCopies, nodes),
        Placing.System => Math.Max(group.LeastCopies, Beginnings.SystemCopies(nodes)),
        _ => group.Copies,
    };

    private async Task TakeAsync(PlacementStep step)
    {
        var refusal = "";
        try
        {
            await _placer.TakeAsync(step).ConfigureAwait(false);
            log.Info("{0} {1} {2}", step.Node, step.Action is PlacementAction.Join ? "joins" : "leaves", step.Group);
        }
        catch (OperationFailedException e)
        {
            refusal = e.Message;
        }

        lock (_refusals)
        {
            if (refusal.Length > 0 && _refusals.GetValueOrDefault(step.Group) != refusal)
                log.Warning("{0} does not move: {1}", step.Group, refusal);
            _refusals[step.Group] = refusal;
        }
    }
}
