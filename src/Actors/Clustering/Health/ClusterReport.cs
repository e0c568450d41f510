using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>How safe a group is.</summary>
/// <param name="Group">The group.</param>
/// <param name="Survives">How many more members may fail at once while it still takes writes; -1 when it takes none now.</param>
/// <param name="Copies">How many copies the cluster keeps by itself; 0 when an operator names the members.</param>
public sealed record GroupHealth(GroupId Group, int Survives, int Copies);

/// <summary>The cluster at about one moment, as one node sees it.</summary>
/// <param name="Nodes">The present nodes.</param>
/// <param name="Replicas">The replicas that have answered, with those of the system groups.</param>
/// <param name="Groups">The groups that have begun, without the copies whose restore is not complete.</param>
/// <param name="Troubles">What is stuck. What others depend on comes first.</param>
public sealed record ClusterReport(
    IReadOnlyList<NodeStatus> Nodes, IReadOnlyList<ReplicaStatus> Replicas, IReadOnlyList<GroupHealth> Groups,
    IReadOnlyList<Trouble> Troubles)
{
    /// <summary>The groups and keyspaces that the programs of their nodes no longer have. Empty in the report of one group.</summary>
    public IReadOnlyList<RetiredGroup> Retired { get; init; } = [];

    /// <summary>The levels that cannot rise yet. That is usual during an upgrade, so they are no troubles.</summary>
    public IReadOnlyList<LevelWait> LevelWaits => LevelWait.In(Replicas);

    /// <summary>The groups and keyspaces that run once on any node.</summary>
    public IReadOnlyList<SwitchProgress> Switches => SwitchProgress.In(Replicas, Groups.Select(each => each.Group));

    /// <summary>The group that survives the fewest failures; null while none has begun. Among equals, system groups come last.</summary>
    public GroupHealth? Weakest => Groups.MinBy(group => (group.Survives, ReservedGroups.Contains(group.Group), group.Group));

    /// <summary>Lines about bad disks, members that writes do not wait for, calls that hang, and broken promises.</summary>
    public IReadOnlyList<string> Warnings => [.. DiskAdvice.For(Replicas), .. TrailingLines(), .. MachineFaultLines(), .. BrokenPromises];

    /// <summary>Null when most nodes have answered, and before the first group has begun.</summary>
    internal MinorityView? Minority { get; init; }

    internal IReadOnlyList<string> BrokenPromises { get; init; } = [];

    internal IReadOnlyList<TransferProgress> Transfers { get; init; } = [];

    /// <summary>The groups that can do without all their members with a damaged or hanging disk.</summary>
    internal IReadOnlySet<GroupId> WithEnoughGoodDisks { get; init; } = new HashSet<GroupId>();

    // A query hangs only the replica that has run it, so its group need not be stuck.
    private IEnumerable<string> MachineFaultLines() =>
        from replica in Replicas
        where replica.HasAny(ReplicaCondition.MachineFault) && !Troubles.Any(trouble => trouble.Group == replica.Group)
        select $"{replica.Group} is out of service on {replica.Node}: {replica.Fault}";

    private IEnumerable<string> TrailingLines() =>
        from replicas in Replicas.GroupBy(replica => replica.Group)
        from node in ReplicaStatus.LeaderIn(replicas)?.Trailing ?? []
        group replicas.Key by node into groups
        let names = groups.Count() > 3 ? $"{groups.Count()} groups" : string.Join(", ", groups)
        select $"writes of {names} do not wait for {groups.Key} until it is fast again: it votes, but may lack answered writes";
}
