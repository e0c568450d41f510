using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>Asks the replicas of all groups that this node knows, and finds what is stuck. It needs no quorum.</summary>
internal sealed class Examination(ILocalGroups self, ClusterMetadata? root, Decommissions? decommissions)
{
    /// <summary>0 for the root, 1 for the other groups that say where groups are, and 2 for those that depend on them.</summary>
    public static int RankOf(GroupId group) => group == ReservedGroups.Root ? 0 : ReservedGroups.HasUserData(group) ? 2 : 1;

    /// <param name="only">Null for the whole cluster.</param>
    public async Task<ClusterReport> RunAsync(GroupId? only)
    {
        var known = self.Replication.All;
        List<GroupHandle> groups = only is { } one ? [self.Replication.Find(one)] : [.. known.OrderBy(group => RankOf(group.Id))];
        var needsDirectory = groups.Exists(group => self.SettingsOf(group.Id)?.Authority is ViewAuthority.Directory);
        var asked = groups.Union(known.Where(group => needsDirectory && group.Id == GroupSettings.Directory));
        var answers = (await Task.WhenAll(asked.Select(AskAsync)).ConfigureAwait(false)).SelectMany(each => each).ToList();
        var byGroup = answers.ToLookup(replica => replica.Group);

        var isDirectoryStuck = !byGroup[GroupSettings.Directory].Any(ReplicaStatus.Leads);
        var minority = MinorityView.Of(self.Id, self.Nodes, answers);
        var running = answers.Select(replica => replica.Node).ToHashSet();
        var retired = only is null ? RetiredGroup.In(root?.Local.Copy) : [];
        var diagnoses = groups.Where(group => !retired.Exists(each => each.IsRetired && each.Has(group.Id)))
            .Select(group => self.SettingsOf(group.Id)).OfType<GroupSettings>()
            .Select(group => new GroupDiagnosis(
                group, root?.Local, [.. byGroup[group.Id.Name]], isDirectoryStuck, isMinority: minority is not null, running))
            .ToList();
        var copies = RestoredCopy.UnfinishedIn(root?.Local.Copy).FindAll(copy => groups.Exists(group => copy.Has(group.Id)));
        var regions = new RegionSurvey(self.Balancers, root?.Local.Copy ?? RootCopy.Empty, answers);
        List<Trouble> stuck = [.. diagnoses.Select(group => group.Trouble).OfType<Trouble>().Select(WithoutLoss).Select(regions.Explained)];
        stuck.RemoveAll(trouble => trouble.Kind is TroubleKind.Waiting && IsOfCopy(trouble.Group));
        stuck.AddRange(copies.Select(copy => copy.Trouble));
        if (only is null)
        {
            var waits = regions.Waits.ToList();
            var ofKeyspaces = self.Balancers.SelectMany(each => OfKeyspace(each.Keyspace, stuck))
                .Where(each => !waits.Exists(wait => wait.Group == each.Group));      // a region explains a missing map better
            stuck = [.. OfCluster(stuck), .. waits, .. stuck, .. ofKeyspaces];
        }

        var isFirstStart = diagnoses.TrueForAll(group => group.Trouble?.Kind is TroubleKind.NotBegun);
        var full = diagnoses.Select(group => group.LackOfSpace).OfType<Trouble>();
        return new ClusterReport(
            await NodesAsync(answers).ConfigureAwait(false),
            answers,
            [.. diagnoses.Select(group => group.Health).OfType<GroupHealth>().Where(health => !IsOfCopy(health.Group))],
            [.. stuck, .. full, .. Divergences(groups.SelectMany(group => byGroup[group.Id.Name]))])
        {
            Retired = retired,
            Minority = isFirstStart ? null : minority,
            BrokenPromises = only is null ? [.. regions.Breaches] : [],
            Transfers = TransferProgress.In(answers),
            WithEnoughGoodDisks = diagnoses.Where(group => group.HasEnoughGoodDisks).Select(group => group.Name).ToHashSet(),
        };

        // A node keeps the group's data, even if its program lacks the group.
        Trouble WithoutLoss(Trouble trouble) => trouble.MayNeedLoss && retired.Find(each => each.Has(trouble.Group)) is { } removed
            ? new Trouble(
                trouble.Group,
                TroubleKind.Waiting,
                $"group {trouble.Group} waits for nodes with a release that has it: "
                + $"the program of {string.Join(", ", removed.Nodes)} lacks it")
            : trouble;

        bool IsOfCopy(GroupId group) => copies.Exists(copy => copy.Has(group));

        // In a large cluster, only the holders of a group are asked. So the root shows which nodes are up.
        Task<IReadOnlyList<ReplicaStatus>> AskAsync(GroupHandle group) =>
            group.StatusAsync(ILocalGroups.StatusTimeout, asksAll: only is not null || group.Id == ReservedGroups.Root);
    }

    public static IEnumerable<Trouble> Divergences(IEnumerable<ReplicaStatus> replicas) =>
        from replica in replicas
        where replica.Divergence.Length > 0
        group replica.Divergence by replica.Group into lines
        select new Trouble(
            lines.Key,
            TroubleKind.Diverged,
            $"group {lines.Key} has diverged: {string.Join("; ", lines)}; {Divergence.AdviceFor(lines.Key)}");

    private static IEnumerable<Trouble> OfKeyspace(Keyspace keyspace, List<Trouble> stuck)
    {
        if (keyspace.Map is not { } map)
        {
            var line = $"keyspace {keyspace.Name} has no map here: it needs {ShardMaps.Group}, and the same settings on most nodes";
            return [new Trouble(new GroupId(keyspace.Name), TroubleKind.NotBegun, line)];
        }

        return from move in map.Moves
               let cause = stuck.Find(each => each.Group == move.Source || each.Group == move.Target || each.Group == ShardMaps.Group)
               where move.IsUnderWay && cause is not null
               let isFinal = move.State is MoveState.Taken && cause.Group == move.Target
               let what = isFinal ? "is decided, and its keys wait" : "waits"
               select new Trouble(
                   move.Source, TroubleKind.HandOver, $"the hand-over from {move.Source} to {move.Target} {what}: {cause.Line}");
    }

    private IEnumerable<Trouble> OfCluster(List<Trouble> stuck)
    {
        if (root is null || decommissions is null)
            yield break;
        if (root.Local.Condition is { Length: > 0 } condition && !stuck.Exists(each => each.Group == ReservedGroups.Root))
            yield return new Trouble(ReservedGroups.Root, TroubleKind.Cluster, condition);
        if (decommissions.Shortage is { } shortage)
            yield return new Trouble(ReservedGroups.Root, TroubleKind.Decommission, $"a decommission waits: {shortage}");
        foreach (var line in decommissions.RetiredObstacles)
            yield return new Trouble(ReservedGroups.Root, TroubleKind.Decommission, $"a decommission waits: {line}");
        foreach (var group in self.Broadcast?.Groups ?? [])
        {
            if (GoneMembers.TroubleOf(self.Broadcast!.Group(group).Settings, root.Local.Copy) is { } trouble)
                yield return trouble;
        }
    }

    private async Task<IReadOnlyList<NodeStatus>> NodesAsync(List<ReplicaStatus> answers)
    {
        if (root is null)
        {
            var nodes =
                from node in self.Nodes
                let answer = answers.Find(replica => replica.Node == node)
                select new NodeStatus(node, NodeState.Active, node == self.Id || answer is not null).WithVersionsOf(answer);
            return [.. nodes];
        }

        var list = await root.ListAsync(answers).ConfigureAwait(false);
        return [.. list.Nodes.IntersectBy(self.Nodes, node => node.Name)];
    }
}
