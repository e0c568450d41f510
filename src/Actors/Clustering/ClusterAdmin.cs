using Actors.Backups;
using Actors.Balancing;
using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Replication.Order;
using Actors.Sharding;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>The operations of a cluster at one node, with their safety rules and time limits.</summary>
internal sealed class ClusterAdmin(ClusterNode self) : IClusterAdmin
{
    /// <summary>How long a purge or a move may take. Both copy all data.</summary>
    public static readonly TimeSpan CopyLimit = TimeSpan.FromHours(1);

    /// <summary>How long a group may take to have a leader after an accepted loss.</summary>
    public static readonly TimeSpan LeaderLimit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ChangeLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan VerifyLimit = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public BackupRepository? Backups => self.Root?.Backups.Repository;

    public BackupStatus BackupStatus => self.Root?.Backups.Status ?? new();

    private ReplicationHandle Groups => self.Replication;

    private LossRecovery Losses => new(self, self.Root?.Metadata, self.Examination);

    async Task<BackupStatus> IClusterAdmin.BackupStatusWithAgesAsync()
    {
        if (self.Root?.Backups is not { } backups)
            return new();
        await backups.CompareClocksAsync(CancellationToken.None).ConfigureAwait(false);
        return backups.StatusWithAges;
    }

    public Task<NodeList> NodesAsync(CancellationToken cancellation = default) =>
        Root(cancellation).Metadata.ListAsync().WaitAsync(cancellation);

    public Task DecommissionAsync(IReadOnlyCollection<NodeId> nodes, bool isDead = false, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        return Root(cancellation).Decommissions.BeginAsync(nodes, isDead).WaitAsync(cancellation);
    }

    public Task ForceDecommissionAsync(IReadOnlyCollection<NodeId> nodes, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(nodes);
        return Root(cancellation).Decommissions.BeginAsync(nodes, isDead: false, mayBreakPromises: true).WaitAsync(cancellation);
    }

    public Task<IReadOnlyList<RegionStatus>> RegionsAsync(CancellationToken cancellation = default) =>
        SurveyRegionsAsync(Root(cancellation)).WaitAsync(cancellation);

    public Task CloseRegionAsync(string region, CancellationToken cancellation = default) =>
        ClosingOf(region, cancellation).CloseAsync().WaitAsync(cancellation);

    public Task OpenRegionAsync(string region, CancellationToken cancellation = default) =>
        ClosingOf(region, cancellation).OpenAsync().WaitAsync(cancellation);

    public Task<DecommissionProgress> GetDecommissionAsync(NodeId node, CancellationToken cancellation = default) =>
        Root(cancellation).Decommissions.ProgressAsync(node).WaitAsync(cancellation);

    public Task RecommissionAsync(NodeId node, CancellationToken cancellation = default) =>
        Root(cancellation).Decommissions.CancelAsync(node).WaitAsync(cancellation);

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(CancellationToken cancellation = default) =>
        Groups.StatusAsync(ILocalGroups.StatusTimeout).WaitAsync(cancellation);

    public Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId group, CancellationToken cancellation = default) =>
        Groups.StatusAsync(group, ILocalGroups.StatusTimeout).WaitAsync(cancellation);

    public Task<ClusterReport> ExamineAsync(GroupId? group = null, CancellationToken cancellation = default) =>
        self.Examination.RunAsync(group).WaitAsync(cancellation);

    public Task HandOverAsync(GroupId group, NodeId node, CancellationToken cancellation = default) =>
        Groups.Find(group).Operator.HandOverAsync(node, ChangeLimit, cancellation);

    public Task JoinAsync(GroupId group, NodeId node, CancellationToken cancellation = default) =>
        Groups.Find(group).Operator.ChangeMembersAsync(node, join: true, ChangeLimit, cancellation);

    public Task RemoveAsync(GroupId group, NodeId node, CancellationToken cancellation = default) =>
        Groups.Find(group).Operator.ChangeMembersAsync(node, join: false, ChangeLimit, cancellation);

    public Task JoinBroadcastAsync(GroupId group, NodeId node, CancellationToken cancellation = default) =>
        ChangeBroadcastAsync(group, members => members.JoinAsync(node), cancellation);

    public Task RemoveFromBroadcastAsync(GroupId group, NodeId node, CancellationToken cancellation = default) =>
        ChangeBroadcastAsync(group, members => members.RemoveAsync(node), cancellation);

    public Task ChangeAsync(GroupId group, ModeChange change, CancellationToken cancellation = default) =>
        Groups.ChangeAsync(group, change, ChangeLimit, cancellation);

    public async Task<BackupInfo> BackupAsync(GroupId group, Stream destination, CancellationToken cancellation = default)
    {
        // The file of a shard names its range. With the range from before a split, it would not fit the files of the other shards.
        if (Groups.IsShard(group))
            await RangeDecision.AwaitAsync(Groups.Find(group), self.Time, cancellation).ConfigureAwait(false);
        return await Groups.BackupAsync(group, destination, cancellation).ConfigureAwait(false);
    }

    public Task<BackupInfo> RestoreAsync(GroupId group, Stream source, CancellationToken cancellation = default) =>
        Groups.RestoreAsync(group, source, cancellation);

    public Task<BackupSummary> BackupAsync(
        BackupRepository target, BackupOptions options, IProgress<BackupProgress>? progress, CancellationToken cancellation) =>
        Root(cancellation).Backups.BackupAsync(target ?? throw new ArgumentNullException(nameof(target)), options, progress, cancellation);

    public Task<BackupSummary> RestoreAsync(
        BackupRepository source, RestoreOptions options, IProgress<BackupProgress>? progress, CancellationToken cancellation) =>
        Root(cancellation).Backups.RestoreAsync(source ?? throw new ArgumentNullException(nameof(source)), options, progress, cancellation);

    public Task<GroupCheck> VerifyAsync(GroupId group, CancellationToken cancellation = default) =>
        WithKeysAsync(group, Groups.CheckAsync(group, VerifyLimit, cancellation), cancellation);

    public Task<BackupInfo> BackupReplicaAsync(GroupId group, NodeId node, Stream destination, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        var repair = new StateRepair(self, this, group, node, cancellation);
        return repair.BackupAsync(self.ClusterName, self.Root?.Backups.NewClients(), destination);
    }

    public Task<GroupCheck> ReplaceStateAsync(GroupId group, NodeId node, NodeId source, CancellationToken cancellation = default) =>
        new StateRepair(self, this, group, node, cancellation).ReplaceAsync(source);

    public Task<PurgeResult> PurgeAsync(CancellationToken cancellation = default) => Groups.PurgeAsync(CopyLimit, cancellation);

    public Task EmptyTopicAsync(string name, CancellationToken cancellation = default)
    {
        var group = self.Broadcast?.Group(new GroupId(name)) ?? throw new KeyNotFoundException($"{self.Id} has no topic '{name}'");
        return group.Settings.Spec.OrderedBy is Orderer.Log
            ? new KeptMessages(self.ClientOf(ReplicatedOrderer.NameFor(group.Settings.Id)), self.Id, self.Time).EmptyAsync(cancellation)
            : throw Refused($"'{name}' has no log, so its messages are in no file: they end with the memory of its members");
    }

    public Task DeleteRetiredAsync(string name, bool isKeyspace = false, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Root(cancellation).RetiredDeletions.DeleteAsync(new DeletionPlan(name, isKeyspace)).WaitAsync(cancellation);
    }

    public Task<IReadOnlyList<BacklogItem>> ListBacklogAsync(string name, BacklogList list, int limit, CancellationToken cancellation) =>
        new BacklogReviews(self, self.Root?.Local, name, list).ListAsync(limit, cancellation);

    public Task<long> RunBacklogAsync(string name, BacklogList list, string? id, CancellationToken cancellation) =>
        new BacklogReviews(self, self.Root?.Local, name, list).ChangeAsync(StepKind.Run, id, null, cancellation);

    public Task<long> DropBacklogAsync(string name, BacklogList list, string? id, CancellationToken cancellation) =>
        new BacklogReviews(self, self.Root?.Local, name, list).ChangeAsync(StepKind.Drop, id, null, cancellation);

    public Task<long> ReturnMessagesAsync(string name, string target, BacklogList list, CancellationToken cancellation) =>
        new BacklogReviews(self, self.Root?.Local, name, list).ChangeAsync(StepKind.Recall, null, target ?? "", cancellation);

    public Task<long> DropMessagesAsync(string name, string target, BacklogList list, CancellationToken cancellation) =>
        new BacklogReviews(self, self.Root?.Local, name, list).ChangeAsync(StepKind.Drop, null, target ?? "", cancellation);

    public Task SplitAsync(GroupId shard, CancellationToken cancellation = default) =>
        BalancerOf(shard, cancellation).Keyspace.SplitAsync(shard, cancellation).WaitAsync(cancellation);

    public Task MergeAsync(GroupId shard, CancellationToken cancellation = default) =>
        BalancerOf(shard, cancellation).Keyspace.MergeAsync(shard, cancellation).WaitAsync(cancellation);

    public async Task MoveAsync(GroupId shard, NodeId source, NodeId target, CancellationToken cancellation = default)
    {
        _ = BalancerOf(shard, cancellation);
        var survey = Groups.Find(shard).StatusAsync(ILocalGroups.StatusTimeout, asksAll: true);
        var replicas = await survey.WaitAsync(cancellation).ConfigureAwait(false);
        var primary = PrimaryIn(replicas) ?? throw new OperationFailedException(Outcome.Unavailable, $"{shard} has no primary now");
        var members = primary.Members;
        if (!members.Contains(source))
            throw Misuse($"{source} has no copy of {shard}: {string.Join(", ", members)} have");
        if (members.Contains(target))
            throw Misuse($"{target} has a copy of {shard} already");
        if ((await GetBalanceAsync(cancellation).ConfigureAwait(false)).IsOn)
            throw Misuse("the copies of shards move by themselves now, and may move back: run 'actors balance off' first");
        var answer = replicas.FirstOrDefault(replica => replica.Node == target);
        if (answer is null && primary.Execution is not Execution.Everywhere)
            throw new OperationFailedException(Outcome.Unavailable, $"{target} does not say whether it can run {shard}: start it first");
        if (answer is not null && Placer.IsOutdated(answer, primary))
            throw Refused($"{target} runs a version that is too old for {shard}: upgrade it first");
        if (answer is not null && answer.HasAny(ReplicaCondition.DiskFull))
            throw Refused($"the disk of {target} is full: choose another node");
        await JoinAsync(shard, target, cancellation).ConfigureAwait(false);
        await UntilAsync(
            async () => (await MembersAsync(shard, cancellation).ConfigureAwait(false))?.Contains(target) is true,
            CopyLimit,
            $"{target} has not become a member of {shard}, so {source} keeps its copy",
            cancellation).ConfigureAwait(false);
        try
        {
            await RemoveAsync(shard, source, cancellation).ConfigureAwait(false);
        }
        catch (OperationFailedException e)
        {
            var outcome = e.Outcome is Outcome.Failed ? Outcome.Failed : Outcome.Unknown;       // the move cannot be repeated
            throw new OperationFailedException(outcome, $"{target} has a copy of {shard} now, but {source} has not left: {e.Message}");
        }
    }

    public Task<string> ExplainAsync(GroupId shard, CancellationToken cancellation = default)
    {
        _ = BalancerOf(shard, cancellation);
        return self.ShardPlacer!.WhyAsync(shard).WaitAsync(cancellation);
    }

    public async Task<BalanceStatus> GetBalanceAsync(CancellationToken cancellation = default)
    {
        var isOn = await Balance(cancellation).IsOnAsync().WaitAsync(cancellation).ConfigureAwait(false);
        var drained = await Balance(cancellation).DrainedAsync().WaitAsync(cancellation).ConfigureAwait(false);
        var copy = self.Root?.Local.Copy ?? RootCopy.Empty;
        var homes = self.Balancers.SelectMany(balancer => balancer.NodesOfShards()).ToDictionary();
        var up = drained.Count > 0 && self.Root is { } root
            ? await root.Metadata.UpAsync().WaitAsync(cancellation).ConfigureAwait(false)
            : self.Nodes.ToHashSet();
        return new BalanceStatus(isOn, drained)
        {
            Staying = OfDrained(group => !CanMove(group)),
            Moving = OfDrained(CanMove),
            Blocked = OfDrained(group => homes.ContainsKey(group.Group) && !CanMove(group)),
        };

        Dictionary<NodeId, IReadOnlyList<GroupId>> OfDrained(Func<PlaceRecord, bool> counts) => drained.ToDictionary(
            node => node,
            IReadOnlyList<GroupId> (node) =>
                [.. copy.Groups.Values.Where(group => group.Nodes.Contains(node) && counts(group)).Select(group => group.Group.Name)]);

        bool CanMove(PlaceRecord group) => homes.TryGetValue(group.Group, out var allowed)
            && allowed.Intersect(up.Union(group.Nodes)).Except(drained).Count(node => !copy.IsLeaving(node)) >= group.Copies;
    }

    public Task SetBalanceAsync(bool isOn, CancellationToken cancellation = default) =>
        Balance(cancellation).SetAsync(isOn).WaitAsync(cancellation);

    public Task DrainAsync(NodeId node, CancellationToken cancellation = default) => DrainAsync(node, isDrained: true, cancellation);

    public Task UndrainAsync(NodeId node, CancellationToken cancellation = default) => DrainAsync(node, isDrained: false, cancellation);

    public Task<LossPlan> PlanLossAsync(GroupId group, NodeId? from = null, CancellationToken cancellation = default) =>
        Losses.PlanAsync(group, from).WaitAsync(cancellation);

    public Task<LossRound> PlanLossesAsync(CancellationToken cancellation = default) =>
        Losses.PlanRoundAsync(cancellation).WaitAsync(cancellation);

    public async Task AcceptLossAsync(LossPlan plan, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(plan);
        var group = Groups.Find(plan.Group).Operator;
        await Losses.AcceptAsync(plan, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
        await UntilAsync(
            async () => !(await group.LeaderAsync(cancellation).ConfigureAwait(false)).IsNone,
            LeaderLimit,
            $"the loss is accepted, but group '{plan.Group}' has no leader {LeaderLimit.TotalSeconds} s later: see 'actors status'",
            cancellation).ConfigureAwait(false);
    }

    private async Task ChangeBroadcastAsync(GroupId id, Func<IBroadcastGroup, Task<string>> change, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var group = self.Broadcast?.Group(id) ?? throw new KeyNotFoundException($"no broadcast group '{id}' is configured on {self.Id}");
        try
        {
            if (await change(group).WaitAsync(ChangeLimit, self.Time, cancellation).ConfigureAwait(false) is { Length: > 0 } refusal)
                throw Refused(refusal);
        }
        catch (TimeoutException)
        {
            throw new OperationFailedException(
                Outcome.Unknown, $"no answer within {ChangeLimit.TotalSeconds} s: the change may still happen; look at the members");
        }
    }

    private Task DrainAsync(NodeId node, bool isDrained, CancellationToken cancellation)
    {
        var balance = Balance(cancellation);
        List<NodeId> nodes = [.. self.Balancers.SelectMany(balancer => balancer.Settings.Nodes).Distinct().Order()];
        return nodes.Contains(node)
            ? balance.DrainAsync(node, isDrained).WaitAsync(cancellation)
            : throw new KeyNotFoundException($"node '{node}' may hold no shards anyway: {string.Join(", ", nodes)} may");
    }

    private List<RegionStatus> RegionsOf(ClusterRoot root) => root.Local.Copy.Cluster.IsSettled
        ? [.. self.Regions.Regions]
        : throw new OperationFailedException(Outcome.Unavailable, root.Local.WhyWaits);

    private async Task<IReadOnlyList<RegionStatus>> SurveyRegionsAsync(ClusterRoot root)
    {
        var regions = RegionsOf(root);
        var up = await root.Metadata.UpAsync().ConfigureAwait(false);
        return regions.ConvertAll(region => region with { Down = [.. region.Nodes.Except(up)] });
    }

    private RegionClosing ClosingOf(string region, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(region);
        var names = RegionsOf(Root(cancellation)).ConvertAll(each => each.Name);
        var known = string.Join(", ", names.DefaultIfEmpty("none"));
        return names.Contains(region)
            ? new RegionClosing(self, region, cancellation)
            : throw new KeyNotFoundException($"the cluster has no region '{region}': it has {known}");
    }

    private ClusterRoot Root(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return self.Root ?? throw Refused("this client is no node of the cluster: ask a node");
    }

    private BalanceSwitch Balance(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return self.Balancers.Count > 0
            ? self.Balance
            : throw Refused("this node's configuration has no keyspaces, so there is nothing to balance");
    }

    private ShardBalancer BalancerOf(GroupId shard, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return self.Balancers.FirstOrDefault(balancer => balancer.Keyspace.Shards.Contains(shard))
            ?? throw new KeyNotFoundException($"no keyspace on {self.Id} has a shard '{shard}'");
    }

    /// <summary>The members in the view of the primary; null without a primary.</summary>
    private async Task<IReadOnlyList<NodeId>?> MembersAsync(GroupId shard, CancellationToken cancellation) =>
        PrimaryIn(await StatusAsync(shard, cancellation).ConfigureAwait(false))?.Members;

    private static ReplicaStatus? PrimaryIn(IEnumerable<ReplicaStatus> replicas) =>
        replicas.Where(replica => replica.Role is ReplicaRole.Primary).MaxBy(replica => replica.Epoch);

    private async Task UntilAsync(Func<Task<bool>> condition, TimeSpan limit, string late, CancellationToken cancellation)
    {
        var start = self.Time.GetTimestamp();
        while (!await condition().ConfigureAwait(false))
        {
            if (self.Time.GetElapsedTime(start) > limit)
                throw new OperationFailedException(Outcome.Unknown, late);
            await Task.Delay(Pause, self.Time, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<GroupCheck> WithKeysAsync(GroupId group, Task<GroupCheck> checking, CancellationToken cancellation)
    {
        var check = await checking.ConfigureAwait(false);
        if (check.Agree)
            return check;
        if (self.Root is not { } root || self.SettingsOf(group) is not { } settings)
            return check with { Remark = "the keys were not compared: this node has no copy of the cluster's metadata" };
        var comparison = new StateComparison(self, root.Backups.NewClients(), settings.Id, check, cancellation);
        return await comparison.RunAsync().ConfigureAwait(false);
    }
}
