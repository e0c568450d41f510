using Actors.Membership;
using Actors.Replication;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Clustering;

/// <summary>The ways in which a group continues after an accepted loss.</summary>
public enum LossKind
{
    /// <summary>It continues from one replica alone.</summary>
    Continue = 0,

    /// <summary>It has begun twice, and keeps the history of one node.</summary>
    Choose = 1,

    /// <summary>No node has a copy, so it begins again without data.</summary>
    Empty = 2,

    /// <summary>The root has no replica left, and gets its records back from the nodes.</summary>
    Rebuild = 3,
}

/// <summary>The next step for all stuck groups. See <see cref="IClusterAdmin.PlanLossesAsync"/>.</summary>
/// <param name="Plans">Plans that do not depend on each other.</param>
/// <param name="Refusals">One line for each stuck group that needs something else first.</param>
public sealed record LossRound(IReadOnlyList<LossPlan> Plans, IReadOnlyList<string> Refusals);

/// <summary>How a group would continue after an accepted loss. See <see cref="IClusterAdmin.PlanLossAsync"/>.</summary>
public sealed class LossPlan
{
    internal LossPlan(GroupId group, NodeId node, LogPosition last, string warning = "") =>
        (Group, Node, Last, Warning) = (group, node, last, warning);

    /// <summary>The group.</summary>
    public GroupId Group { get; }

    /// <summary>What happens to it.</summary>
    public LossKind Kind { get; internal init; }

    /// <summary>The node of the replica. Without a replica, the node that has made the plan.</summary>
    public NodeId Node { get; }

    /// <summary>For <see cref="LossKind.Continue"/>, the end of its log. All later writes are lost.</summary>
    public LogPosition Last { get; }

    /// <summary>What is lost, and what the operator must make sure first. Show it to a person.</summary>
    public string Warning { get; }

    /// <summary>Chooses the replica with the latest log. Epochs are compared before indexes, as in an election.</summary>
    /// <param name="group">The group.</param>
    /// <param name="authority">What decides on its views, unless a replica reports that.</param>
    /// <param name="answers">The status of all replicas that can be reached.</param>
    /// <param name="from">The operator's own choice.</param>
    internal static LossPlan Choose(GroupId group, ViewAuthority authority, IReadOnlyList<ReplicaStatus> answers, NodeId? from)
    {
        var newest = answers.OrderByDescending(replica => replica.Epoch).ThenByDescending(ReplicaStatus.Leads).FirstOrDefault();
        var isDirected = (newest?.Mode?.Authority ?? authority) is ViewAuthority.Directory;
        List<NodeId> view = [.. newest?.Members ?? [], .. newest?.Learners ?? []];

        // A restarted replica counts itself a member until it hears of the view without it.
        List<ReplicaStatus> replicas = [.. answers.Where(replica => !Serves(replica) || newest!.Members.Contains(replica.Node))];
        RequireNoService(group, isDirected, replicas);

        // A replica that is not a member can be chosen too, because only its log matters.
        List<ReplicaStatus> candidates =
        [
            .. replicas.Where(replica => replica is { LastIndex: > 0, Role: not (ReplicaRole.OutOfService or ReplicaRole.Outside) })
                .OrderByDescending(replica => (replica.LastEpoch, replica.LastIndex))
                .ThenByDescending(replica => view.Contains(replica.Node))
                .ThenBy(replica => view.IndexOf(replica.Node)),
        ];
        var chosen = from is { } node ? Named(group, candidates, node) : Latest(group, isDirected, candidates);
        var lost = view.Except(answers.Select(replica => replica.Node)).Select(absent => $"{absent} (unreachable)")
            .Concat(Others(ReplicaRole.OutOfService, "out-of-service"))
            .Concat(Others(ReplicaRole.Joining, "joining"));
        var warning = string.Join(' ', Cautions(chosen, answers).Prepend(WarningOf(group, chosen, [.. lost])));
        return new LossPlan(group, chosen.Node, new LogPosition(chosen.LastEpoch, chosen.LastIndex), warning);

        IEnumerable<string> Others(ReplicaRole role, string word) =>
            answers.Where(replica => replica.Role == role && replica != chosen).Select(replica => $"{replica.Node} ({word})");
    }

    private static IEnumerable<string> Cautions(ReplicaStatus chosen, IReadOnlyList<ReplicaStatus> answers)
    {
        if (answers.Any(replica => replica.Trailing.Contains(chosen.Node)))
            yield return $"Writes did not wait for {chosen.Node}, so it may lack many that were acknowledged.";
        if (chosen.HasAny(ReplicaCondition.DiskDamaged))
            yield return $"A file of {chosen.Node} is damaged.";
        foreach (var waiting in answers.Where(replica => replica != chosen && DiskAdvice.WaitsForDisk(replica)))
            yield return $"{waiting.Node} still has its data: fix its disk first.";
    }

    private static bool Serves(ReplicaStatus replica) =>
        ReplicaStatus.Leads(replica) || replica.Role is ReplicaRole.Backup or ReplicaRole.Middle or ReplicaRole.Tail;

    private static string End(ReplicaStatus replica) => $"{replica.LastEpoch.Value}/{replica.LastIndex}";

    private static void RequireNoService(GroupId group, bool isDirected, List<ReplicaStatus> replicas)
    {
        var hint = !isDirected ? ""
            : ", because the group continues when its directory does; if most nodes of the directory are lost for good: "
            + $"actors accept-loss --group {GroupSettings.Directory}";
        if (replicas.Find(ReplicaStatus.Leads) is { } leader)
            throw Refused($"group '{group}' has a {GroupMode.Word(leader.Role)}, {leader.Node}: there is no loss to accept{hint}");
        if (replicas.Find(replica => replica.Role is ReplicaRole.Middle or ReplicaRole.Tail) is { } link)
            throw Refused($"{link.Node} is still {GroupMode.Word(link.Role)} of group '{group}': there is no loss to accept{hint}");
    }

    private static ReplicaStatus Named(GroupId group, List<ReplicaStatus> candidates, NodeId node) =>
        candidates.Find(replica => replica.Node == node) ?? throw Refused(
            $"{node} has no usable replica of group '{group}'; these nodes have one: {string.Join(", ", candidates.Select(c => c.Node))}");

    private static ReplicaStatus Latest(GroupId group, bool isDirected, List<ReplicaStatus> candidates)
    {
        if (!isDirected && candidates.FindAll(replica => replica.Role is ReplicaRole.Sealed) is [_, ..] rivals)
        {
            throw Refused($"group '{group}' has two versions after accepted losses: choose one with "
                + string.Join(" or ", rivals.Select(rival => $"--from {rival.Node} (log ends at {End(rival)})")));
        }

        return candidates.Find(replica => isDirected || replica.Role is not ReplicaRole.Joining) ?? candidates.FirstOrDefault()
            ?? throw Refused($"no replica of group '{group}' that can be reached has any entries");
    }

    private static string WarningOf(GroupId group, ReplicaStatus chosen, List<string> lost) =>
        $"Group '{group}' will continue from {chosen.Node} alone, whose log ends at {End(chosen)}. "
        + $"Lost for ever: every write that {chosen.Node} does not have, acknowledged or not, "
        + $"and the memberships of {(lost.Count > 0 ? string.Join(", ", lost) : "all others")}. "
        + "Make sure that these nodes do not run: across a network partition, both sides would answer clients until they connect again. "
        + "The nodes may come back later. They then join as new members, and entries that only they have are set aside.";
}
