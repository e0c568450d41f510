using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>Plans and takes the step with which a stuck group continues, when an operator accepts a loss.</summary>
internal sealed class LossRecovery(ILocalGroups self, ClusterMetadata? metadata, Examination examination)
{
    /// <summary>Elections that the root has not recorded, and losses that it has not heard of, stay far below this.</summary>
    private const long EpochsSkipped = 1L << 32;

    /// <summary>A group counts as stuck when it was so in so many examinations in a row.</summary>
    private const int Looks = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public async Task<LossPlan> PlanAsync(GroupId group, NodeId? from) =>
        Plan(metadata?.Local.Copy ?? RootCopy.Empty, group, await AskAllAsync(group).ConfigureAwait(false), from);

    public async Task<LossRound> PlanRoundAsync(CancellationToken cancellation)
    {
        List<string> refusals = [];
        var (stuck, troubles) = await StuckAsync(cancellation).ConfigureAwait(false);
        foreach (var rank in stuck.GroupBy(Examination.RankOf).OrderBy(rank => rank.Key))
        {
            var results = await Task.WhenAll(rank.Select(TryAsync)).ConfigureAwait(false);
            refusals.AddRange(results.Select(each => each.Refusal).OfType<string>());
            if (results.Select(each => each.Plan).OfType<LossPlan>().ToList() is [_, ..] plans)
                return new LossRound(plans, refusals);
        }

        var waiting = troubles.Where(each => Waits(each) || each.MayNeedLoss || each.HasAllWrites || each.Kind is TroubleKind.StateMachine)
            .Where(each => !stuck.Contains(each.Group));
        return new LossRound([], [.. refusals, .. waiting.Select(each => each.Line)]);

        async Task<(LossPlan? Plan, string? Refusal)> TryAsync(GroupId group)
        {
            try
            {
                return (await PlanAsync(group, null).ConfigureAwait(false), null);
            }
            catch (Exception e) when (e is OperationFailedException or KeyNotFoundException)
            {
                return (null, e.Message);
            }
        }
    }

    /// <summary>Ends when the decision is durable.</summary>
    public async Task AcceptAsync(LossPlan plan, CancellationToken cancellation)
    {
        var group = self.Replication.Find(plan.Group).Operator;
        if (plan.Kind is LossKind.Continue)
        {
            await group.AcceptLossAsync(plan.Node, plan.Last, cancellation).ConfigureAwait(false);
            return;
        }

        var root = metadata ?? throw Outdated();
        var before = plan.Kind is LossKind.Rebuild ? root.Local.Copy : await root.Table.ReadAsync().ConfigureAwait(false);
        var answers = await AskAllAsync(plan.Group).ConfigureAwait(false);
        if (Plan(before, plan.Group, answers, plan.Kind is LossKind.Choose ? plan.Node : null).Kind != plan.Kind)
            throw Outdated();
        var record = RecordOf(before, plan.Group)!;
        var known = answers.Select(replica => replica.Epoch).Concat([record.Epoch, record.LostAt, record.First?.Epoch ?? default]).Max();
        var epoch = new Epoch(known.Value + EpochsSkipped);
        if (plan.Kind is LossKind.Rebuild)
        {
            var start = new BareStart(root.Local.Identity!.First, epoch, [.. record.Nodes.Union([self.Id])]);
            await group.RebuildAsync(start, cancellation).ConfigureAwait(false);
            return;
        }

        cancellation.ThrowIfCancellationRequested();
        var next = plan.Kind is LossKind.Choose
            ? record with { Chosen = plan.Node }
            : record with { Origin = GroupOrigin.None, First = null, Tickets = [], Nodes = [], Left = [], Epoch = epoch, LostAt = epoch };
        var isSent = false;
        await root.Table.ChangeAsync(copy =>
        {
            if (!ReferenceEquals(copy.Group(record.Group), record))
                return isSent ? [] : throw Outdated();
            isSent = true;
            return [next.ToRow()];
        }).ConfigureAwait(false);

        OperationFailedException Outdated() => Refused($"group '{plan.Group}' has changed since the plan: look at the status again");
    }

    private static LossPlan ChooseHistory(GroupId group, IReadOnlyList<ReplicaStatus> answers, NodeId? from)
    {
        var holders = answers.Where(replica => replica.Role is ReplicaRole.OutOfService).Select(replica => replica.Node).ToList();
        if (from is not { } node || !holders.Contains(node))
        {
            throw Refused($"group '{group}' has begun twice: choose the history of one of {string.Join(", ", holders)} "
                + $"with 'actors accept-loss --group {group} --from NODE'");
        }

        var warning = $"Group '{group}' will continue with the history that {node} has. Lost: every write of the other history. "
            + "Its copies stay out of service until 'actors repair' sets them aside.";
        return new LossPlan(group, node, default, warning) { Kind = LossKind.Choose };
    }

    private static bool Waits(Trouble trouble) => trouble.Kind is TroubleKind.Waiting or TroubleKind.NotBegun;

    // The id in the settings has the generation.
    private PlaceRecord? RecordOf(RootCopy copy, GroupId name) => copy.Group(self.SettingsOf(name)?.Id ?? name);

    private Task<IReadOnlyList<ReplicaStatus>> AskAllAsync(GroupId group) =>
        self.Replication.Find(group).StatusAsync(ILocalGroups.StatusTimeout, asksAll: true);

    // A group may recover by itself, above all just after the directory has. So one look is not enough.
    private async Task<(List<GroupId> Stuck, IReadOnlyList<Trouble> Troubles)> StuckAsync(CancellationToken cancellation)
    {
        SortedDictionary<GroupId, int> seen = [];
        for (var look = 1; ; look++)
        {
            var troubles = (await examination.RunAsync(null).ConfigureAwait(false)).Troubles;
            seen = new(troubles.Where(each => each.MayNeedLoss)
                .ToDictionary(each => each.Group, each => seen.GetValueOrDefault(each.Group) + 1));
            var mayChange = look < Looks && troubles.Any(Waits);
            if (look == 3 * Looks || (!mayChange && seen.Values.All(count => count >= Looks)))
                return ([.. seen.Where(group => group.Value >= Looks).Select(group => group.Key)], troubles);
            await Task.Delay(Pause, self.Time, cancellation).ConfigureAwait(false);
        }
    }

    private LossPlan Plan(RootCopy copy, GroupId group, IReadOnlyList<ReplicaStatus> answers, NodeId? from)
    {
        if (GroupDiagnosis.OfStateMachine(group, answers) is { } trouble)
            throw Refused(trouble.Line);
        var record = RecordOf(copy, group);
        if (record?.Origin is GroupOrigin.Disputed)
            return ChooseHistory(group, answers, from);
        if (from is not null || record is null or { Origin: GroupOrigin.None } || answers.Any(HasEntries))
            return LossPlan.Choose(group, self.SettingsOf(group)?.Authority ?? ViewAuthority.Self, answers, from);
        if (group == ReservedGroups.Root)
        {
            var rebuilt = $"Group '{group}' has no replica that can be reached. It will be rebuilt on {self.Id} from what the nodes have "
                + $"stored of it. Make sure that {string.Join(", ", record.Nodes)} do not run with their data.";
            return new LossPlan(group, self.Id, default, rebuilt) { Kind = LossKind.Rebuild };
        }

        if ((WhyNotGone(copy, record, answers) ?? WhyNoBeginning(copy, record)) is { } why)
            throw Refused($"group '{group}' has no usable replica, and cannot begin again: {why}");
        var warning = $"Group '{group}' will begin again, empty, because no node has a copy. Lost for ever: all its data. "
            + self.DescriptorOf(group)?.EmptyWarning;
        return new LossPlan(group, self.Id, default, warning.TrimEnd()) { Kind = LossKind.Empty };

        // A crash may have ended a rebuilding of the root after its first entry.
        bool HasEntries(ReplicaStatus replica) =>
            replica.LastIndex > (group == ReservedGroups.Root && replica.Role is ReplicaRole.Joining ? 1 : 0);
    }

    // Silence is not emptiness.
    private static string? WhyNotGone(RootCopy copy, PlaceRecord record, IReadOnlyList<ReplicaStatus> answers)
    {
        var living = copy.Nodes.Values.Where(node => !node.IsGone).ToList();
        if (living.Select(node => node.Name).Except(answers.Select(replica => replica.Node)).ToList() is [_, ..] silent)
        {
            return $"{string.Join(", ", silent)} may have a copy; start each with the group in its settings, "
                + $"or run 'actors nodes decommission --dead {string.Join(' ', silent)}'";
        }

        if (answers.FirstOrDefault(each => each is not ({ Role: ReplicaRole.Joining } or { Purge.HasData: false })) is { } holder)
        {
            return $"{holder.Node} has a copy that does not serve, and it may have the newest data: see 'actors status'; "
                + $"to give it up, start {holder.Node} with an empty actors.data-directory";
        }

        return living.Find(node => record.Nodes.Contains(node.Name) && IsFirstMember(node.Card)) is { } first
            ? $"{first.Name} is about to begin it"
            : null;

        bool IsFirstMember(NodeCard node) => record.First?.FirstView().Of(node.Name, node.Incarnation) is { IsNone: false };
    }

    private string? WhyNoBeginning(RootCopy copy, PlaceRecord record) => self.SettingsOf(record.Group) switch
    {
        _ when !copy.Cluster.IsSettled => "the cluster still asks its nodes what they hold",
        { Authority: ViewAuthority.Directory } when record.Origin is not GroupOrigin.Lost =>
            "the directory has its view; restore a backup into a new group",
        { Placing: Placing.Members } named when named.InitialMembers.Count(node => !copy.IsLeaving(node)) < named.MinInView =>
            "too few of the nodes in its setting 'members' are left; name others",
        _ when record.Group == ShardMaps.Group && copy.Groups.Keys.Any(group => ShardNames.OwnerOf(group) is ([_, ..], _)) =>
            "a new map would not fit the shards; copy the keys to a new cluster before a node restarts",
        _ => null,
    };
}
