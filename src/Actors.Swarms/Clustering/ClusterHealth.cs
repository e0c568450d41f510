using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>Looks at the replicas and disks of a <see cref="SimCluster"/>. Each check returns what is wrong, or null.</summary>
/// <remarks>The simulation runs for a moment while the replicas answer.</remarks>
internal sealed class ClusterHealth(SimCluster cluster)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    private bool HasReleased => cluster.Running.Any(member => member.Node.Root is null);

    /// <summary>Null when all running nodes are active, each group has its copies on them, and moved copies are gone.</summary>
    public string? Flaw()
    {
        var root = cluster.Root;
        if (HasReleased)
            return Weakness();
        return First(cluster.Running.Select(member => FlawOf(member, root)))
            ?? First(Groups().Select(group => FlawOf(group, root)))
            ?? Weakness()
            ?? First(root.Draining.Select(node => $"{node} is still draining"))
            ?? (cluster.Root.Cursor == root.Cursor ? null : "the root still changes");
    }

    /// <summary>Null when all nodes of each group serve as its members. The cluster then survives the loss of any disk.</summary>
    public string? Weakness()
    {
        if (!cluster.Running.Any())
            return "no node runs";
        if (cluster.Running.FirstOrDefault(member => member.Node.Balancers.Any(each => each.Keyspace.Map is null)) is { } late)
            return $"{late} has no map";
        return First(Survey().Select(each => WeaknessOf(each.Group, each.Replicas)));
    }

    /// <summary>The answers of the replicas of each group.</summary>
    public List<(GroupId Group, IReadOnlyList<ReplicaStatus> Replicas)> Survey()
    {
        var asker = cluster.Running.MaxBy(member => member.Node.Nodes.Count)!.Node;
        var asked = Groups().ConvertAll(group => (Group: group, Answer: asker.ClientOf(group).StatusAsync(Patience)));
        cluster.Ends(Task.WhenAll(asked.Select(each => each.Answer)), 3 * Patience);
        return asked.ConvertAll(each => (each.Group, each.Answer.IsCompleted ? each.Answer.Result : []));
    }

    private static string? First(IEnumerable<string?> flaws) => flaws.FirstOrDefault(flaw => flaw is not null);

    private static string? FlawOf(SimMember member, RootCopy root) =>
        member.Local is { IsRegistered: true, IsCurrent: true, Copy.Cluster.IsSettled: true } local && local.Copy.Cursor == root.Cursor
        && root.Node(member.Name)?.State is not NodeState.Joining
            ? null
            : $"{member} does not follow the root: {member.Local.Condition}";

    private static string? WeaknessOf(GroupId group, IReadOnlyList<ReplicaStatus> replicas)
    {
        var leader = ReplicaStatus.LeaderIn(replicas);
        var serving = replicas.Where(each => each.Epoch == leader?.Epoch && each.CommitIndex >= leader.CommitIndex
            && (each == leader || each.Role is ReplicaRole.Backup or ReplicaRole.Middle or ReplicaRole.Tail));
        return leader is not null && leader.CommitIndex == leader.LastIndex
            && !leader.Nodes.Except(leader.Members.Intersect(serving.Select(each => each.Node))).Any()
                ? null
                : $"{group} is not whole: {string.Join("; ", replicas.Select(Text))}";

        static string Text(ReplicaStatus each) => each.Role is ReplicaRole.Outside ? $"{each.Node} outside"
            : $"{each.Node} {each.Role} at {each.Epoch}/{each.CommitIndex}/{each.LastIndex}"
                + $" with [{string.Join(' ', each.Members)}] of [{string.Join(' ', each.Nodes)}]";
    }

    private List<GroupId> Groups() =>
    [
        .. cluster.Running.SelectMany(member => member.Settings.AllGroups().Select(group => cluster.Root.PresentOf(group.Id))
            .Concat(member.Node.Replication.Groups.Select(name => member.Node.SettingsOf(name)!.Id))
            .Concat(member.Node.SettingsOf(ShardMaps.Group) is null ? [] : [ShardMaps.Group])
            .Concat(member.Node.Balancers.SelectMany(each => each.Keyspace.Map?.Groups.Select(shard => shard.Group) ?? [])))
            .Concat(HasReleased ? [] : [ReservedGroups.Root]).Distinct().Order(),
    ];

    private string? FlawOf(GroupId group, RootCopy root)
    {
        if (root.Group(group) is not { Copies: > 0 } record)
            return $"{group} has not begun: {root.Group(group)?.Origin}";
        var nodes = cluster.Running.Count(member => !root.IsLeaving(member.Name));
        var able = cluster.Running.Count(member => !root.IsLeaving(member.Name) && member.Node.SettingsOf(group) is not null);
        var wanted = record.Placing is Placing.System ? Math.Max(record.LeastCopies, Beginnings.SystemCopies(nodes)) : record.Copies;
        if (record.Nodes.Count != Math.Min(wanted, able) || record.Nodes.Any(root.IsLeaving))
            return $"{group} should have {wanted} copies, and is on {string.Join(", ", record.Nodes)}";

        // A copy from before an accepted loss stays, and so does one that left before the root.
        var mayStay = record.LostAt > Epoch.Zero || record.Placing is Placing.Members;
        return First(
            from member in cluster.Running
            where !mayStay && !record.Nodes.Contains(member.Name) && member.Holds(record.Group)
            where record.Origin is GroupOrigin.Begun || record.Left.Contains(member.Name)
            select $"{member} keeps its copy of {record.Group} as {member.Local.Replicas.GetValueOrDefault(record.Group)?.Role}");
    }
}
