using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>The two questions of a roll-out: whether this node serves, and whether it may stop. An empty list means yes.</summary>
internal sealed class NodeProbes(ILocalGroups self, Examination examination, LocalRoot? local, ClusterBackups? backups)
{
    // A copy that comes later does not count. Otherwise the repair after a lost node would take all others out of service.
    private readonly ConcurrentDictionary<GroupId, bool> _caughtUp = [];
    private volatile bool _hasServed;

    /// <summary>Why <c>actors.restore-from</c> keeps the node from serving; usually null.</summary>
    public string? WhyNotRestored => local is not { MayAwaitRestore: true } ? null
        : backups?.Status.AwaitedRestore is [_, ..] line ? line
        : local.WhyWaits;

    /// <summary>Why the node has no cluster yet, or waits for its restore; usually null.</summary>
    public string? WhyNotJoined =>
        local is { Refusal: not null } or { Identity: null, IsReleased: false } ? local.WhyWaits : WhyNotRestored;

    /// <summary>Groups without a leader do not count, because no other node could serve them either.</summary>
    public async Task<IReadOnlyList<string>> WhyNotServingAsync()
    {
        if (WhyNotJoined is { } awaited)
            return [awaited];
        var known = self.Replication.All.Count;
        var report = await examination.RunAsync(null).ConfigureAwait(false);
        if (!_hasServed && self.Replication.All.Count > known)
            return [$"{self.Id} still starts its groups"];
        if (self.Nodes.Count > 1 && report.Replicas.All(replica => replica.Node == self.Id))
            return [$"{self.Id} reaches no other node"];
        var copies = RestoredCopy.UnfinishedIn(local?.Copy);
        var groups = report.Replicas.Where(replica => Counts(replica.Group)).ToLookup(replica => replica.Group);
        if (local is { IsRegistered: false } && IsLed(ReservedGroups.Root))
            return [$"{ReservedGroups.Root} has not recorded this start of {self.Id}"];
        var withoutMap = self.Balancers.Where(each => IsLed(ShardMaps.Group) && local?.Copy.MayBegin(each.Settings.FirstShard) is false)
            .Where(each => Counts(each.Settings.FirstShard));
        List<string> reasons =
        [
            .. groups.Select(group => WhyNotServed(group.Key, [.. group], IsLed(GroupSettings.Directory)))
                .Concat(withoutMap.Select(each => each.Keyspace.Trouble)).OfType<string>(),
        ];
        _hasServed |= reasons.Count == 0;
        return reasons;

        bool Counts(GroupId group) => !copies.Exists(copy => copy.Has(group)) && !report.Retired.Any(each => each.Has(group));

        bool IsLed(GroupId group) => groups[group].Any(ReplicaStatus.Leads);
    }

    /// <summary>A group that has lost its quorum does not count, because waiting would not help it.</summary>
    /// <remarks>Nor does one that a node's program lacks, because the release that removes a group must get to its end.</remarks>
    public async Task<IReadOnlyList<string>> WhyNeededAsync()
    {
        var report = await examination.RunAsync(null).ConfigureAwait(false);
        var own = report.Replicas.Where(replica => replica.Node == self.Id && IsMember(replica))
            .Where(replica => !(replica.HasAny(DiskAdvice.Bad) && report.WithEnoughGoodDisks.Contains(replica.Group)))
            .Select(replica => replica.Group);
        return
        [
            .. from each in report.Groups.IntersectBy(own, each => each.Group)
               where !report.Retired.Any(retired => retired.Has(each.Group))
               let waiting = report.Troubles.FirstOrDefault(trouble => trouble.Group == each.Group && trouble.Kind is TroubleKind.Waiting)
               where each.Survives == 0 || waiting is not null
               select waiting?.Line ?? $"group {each.Group} would stop without {self.Id}",
        ];
    }

    private static bool IsMember(ReplicaStatus replica) =>
        replica.Members.Contains(replica.Node)
            && replica.Role is not (ReplicaRole.Joining or ReplicaRole.OutOfService or ReplicaRole.Outside);

    private string? WhyNotServed(GroupId group, List<ReplicaStatus> answers, bool isDirectoryLed)
    {
        if (ReplicaStatus.LeaderIn(answers) is not { } leader)
        {
            // Without the directory, the members of a directed group still name a dead leader.
            var follower = answers.Find(other => other.Node != self.Id && !other.Primary.IsNone
                && other.Role is ReplicaRole.Backup or ReplicaRole.Middle or ReplicaRole.Tail
                && (isDirectoryLed || other.Mode?.Authority is not ViewAuthority.Directory)
                && !answers.Exists(each => each.Node == other.Primary));
            return follower is null ? null : $"{group}: {follower.Node} follows {follower.Primary}, which {self.Id} cannot reach";
        }

        var own = answers.Find(replica => replica.Node == self.Id);
        var isLevel = own is not null && IsMember(own) && leader.Members.Contains(self.Id) && own.Primary == leader.Node
            && (leader.Trailing.Contains(self.Id) || leader.CommitIndex - own.AppliedIndex <= self.SettingsOf(group)?.MaxLagEntries);
        if (isLevel || !leader.Nodes.Contains(self.Id))
            _caughtUp[group] = true;
        return _caughtUp.ContainsKey(group) ? null
            : own?.Role is ReplicaRole.OutOfService ? $"{group}: out of service: {own.Fault}"
            : $"{group}: {self.Id} has not caught up with {leader.Node}";
    }
}
