using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>Moves and repairs the groups that are no shards. The root's leader runs it.</summary>
internal sealed class GroupPlacer(Placer placer, LocalRoot local, RootKeeper keeper, TimeProvider time, TimeSpan replaceAfter)
{
    /// <summary>The pause after a look that found no step, for example because a node does not know a group.</summary>
    private static readonly TimeSpan FruitlessPause = TimeSpan.FromSeconds(10);

    private (long Cursor, long At) _fruitless;

    public async Task PlaceAsync()
    {
        var copy = local.Copy;
        if (_fruitless.Cursor == copy.Cursor && time.GetElapsedTime(_fruitless.At) < FruitlessPause)
            return;
        var groups = copy.Groups.Values
            .Where(group => group is { Copies: > 0, Nodes.Count: > 0, Placing: not Placing.Shard })
            .Where(group => group.Placing is not Placing.Members || copy.IsReplacing(group)).ToList();

        // The groups are asked only when their records show work, so a quiet cluster sends nothing.
        List<NodeId> up = [.. local.Nodes.Where(node => keeper.SilenceOf(node) < RootKeeper.DownAfter)];
        var recorded = groups.Select(group => new PlacedGroup(group.Group, group.Nodes[0], group.Nodes, group.Nodes, false));
        if (Plan(copy, recorded.Select(group => new GroupSurvey(group, up))).Count == 0)
            return;
        var answers = await Task.WhenAll(groups.Select(group => placer.SurveyAsync([group.Group]))).ConfigureAwait(false);
        var surveys = answers.SelectMany(each => each).ToList();
        var steps = Plan(copy, surveys);
        if (steps.Count == 0 && surveys.TrueForAll(survey => survey.Group.IsSettled))
            _fruitless = (copy.Cursor, time.GetTimestamp());
        await placer.TakeAsync(steps).ConfigureAwait(false);
    }

    private IReadOnlyList<PlacementStep> Plan(RootCopy copy, IEnumerable<GroupSurvey> surveys) =>
        new Placement([.. SetsOf(copy, surveys)], RecordedLoad.JoinsIn(copy).Groups) { Recorded = RecordedLoad.CopiesIn(copy) }.Plan();

    // Groups with copies share their nodes evenly. Each other group is placed alone, so the system groups stay together.
    private IEnumerable<PlacementSet> SetsOf(RootCopy copy, IEnumerable<GroupSurvey> surveys)
    {
        var usable = copy.Usable.Select(node => node.Name).ToHashSet();
        var kinds =
            from survey in surveys
            let record = copy.Groups[survey.Group.Id]
            let able = survey.Answered.Intersect(usable.Except(survey.Group.Outdated).Union(survey.Group.Nodes)).ToHashSet()
            group (survey.Group, Record: record, Able: able)
                by record.Placing is Placing.Copies ? $"{record.Copies} {string.Join(' ', able.Intersect(usable))}" : $"{record.Group}";
        foreach (var kind in kinds)
        {
            var record = kind.First().Record;
            var isSystem = record.Placing is Placing.System;
            var able = kind.SelectMany(each => each.Able).ToHashSet();
            var holders = kind.SelectMany(each => each.Group.Nodes).ToHashSet();
            var gone = holders.Union(usable)
                .Where(node => copy.IsLeaving(node) || (record.Placing is not Placing.Members && keeper.SilenceOf(node) > replaceAfter))
                .ToHashSet();
            var staying = holders.Union(isSystem ? usable : able).Except(gone).Count();
            yield return new PlacementSet(CopiesOf(record, staying), able, gone, ZoneOf, [.. kind.Select(each => each.Group)])
            {
                IsSystem = isSystem,
            };
        }

        string ZoneOf(NodeId node) => copy.Node(node)?.Card.FailureZone ?? node.Value;
    }

    // On two nodes, the root has two copies. It then needs both, but survives the loss of a disk.
    private static int CopiesOf(PlaceRecord group, int nodes) => group.Placing switch
    {
        Placing.Members => Math.Clamp(nodes, group.LeastCopies, group.Copies),
        Placing.System when nodes == 2 && group.Group == ReservedGroups.Root => Math.Max(group.LeastCopies, nodes),
        Placing.System => Math.Max(group.LeastCopies, Beginnings.SystemCopies(nodes)),
        _ => group.Copies,
    };
}
