using Actors.Replication;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>Says what is wrong with the disk of a node, and what helps.</summary>
internal static class DiskAdvice
{
    /// <summary>With any of these, a member makes no progress.</summary>
    public const ReplicaCondition Halted = ReplicaCondition.DiskStalls | ReplicaCondition.DiskStuck;

    /// <summary>With any of these, a member may stop when those with good disks are enough.</summary>
    public const ReplicaCondition Bad = Halted | ReplicaCondition.DiskDamaged | ReplicaCondition.DiskFull | ReplicaCondition.DiskSlow;

    public const string MakeSpace = "enlarge the volume, or delete data in your application or with 'actors delete'";

    /// <summary>The share of a volume above its reserve at which the alarm <c>ActorsDiskFills</c> fires too.</summary>
    private const double LowShare = 0.15;

    /// <summary>The limit of the alarm <c>ActorsSlowDisk</c>. It finds a disk that was slow from its start.</summary>
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(100);

    public static bool IsSlow(ReplicaStatus replica) => replica.HasAny(ReplicaCondition.DiskSlow) || replica.SyncTime > SlowSync;

    /// <summary>True for a member that is no spare, because it may have too little space to catch up.</summary>
    public static bool MayBeExhausted(ReplicaStatus replica) =>
        replica.Space is { } space && space.Free < space.Reserve * Storage.Volume.ExhaustedUntil;

    /// <summary>True for a replica that has its data, and only needs its disk to work again.</summary>
    public static bool WaitsForDisk(ReplicaStatus replica) =>
        replica.Role is not ReplicaRole.Outside && !replica.HasAny(ReplicaCondition.DiskDamaged)
        && (replica.HasAny(Halted) || HasRunOutOfSpace(replica));

    /// <summary>The lines for all nodes that have answered, in the order of their names.</summary>
    public static IReadOnlyList<string> For(IEnumerable<ReplicaStatus> answers) =>
        [.. answers.GroupBy(replica => replica.Node).OrderBy(node => node.Key).SelectMany(node => ForNode([.. node]))];

    public static string SyncOf(double milliseconds) => FormattableString.Invariant($"a sync takes {milliseconds:0.#} ms");

    private static bool HasRunOutOfSpace(ReplicaStatus replica) =>
        replica.Role is ReplicaRole.OutOfService && replica.HasAny(ReplicaCondition.DiskFull)
        && !replica.HasAny(ReplicaCondition.MachineFault);

    private static IEnumerable<string> ForNode(List<ReplicaStatus> replicas)
    {
        var node = replicas[0].Node;
        var disk = $"the disk of {node}";
        var replace = $"start a new node, and run 'actors nodes decommission {node}'";
        if (Has(ReplicaCondition.DiskDamaged))
        {
            var wayBack = replicas.Exists(replica => replica.Role is ReplicaRole.OutOfService)
                ? "; but if a group is stuck without it, read store/damaged in its data folder: "
                    + "unless that names the write-ahead log, delete it and restart the node"
                : "";
            yield return replicas.TrueForAll(replica => replica.Role is ReplicaRole.Outside or ReplicaRole.OutOfService)
                ? $"{disk} has a damaged file: stop {node}, run 'actors repair --data DIR' there, and start it{wayBack}"
                : $"{disk} has a damaged file, and {node} serves until its groups can do without it: start missing nodes, or {replace}"
                    + wayBack;
            yield break;
        }

        if (replicas.Exists(HasRunOutOfSpace))
        {
            yield return $"{disk} is full: enlarge the volume or delete other files on it, then restart {node}";
            yield break;
        }

        var space = replicas.Find(replica => replica.Space is not null)?.Space;
        if (Has(ReplicaCondition.DiskFull))
            yield return $"{disk} is full: {MakeSpace}";
        else if (space is var (free, total, reserve) && free - reserve < LowShare * total)
            yield return $"{disk} has room for only {Sizes.Size(Math.Max(0, free - reserve))} more: {MakeSpace}";

        var sync = replicas.Max(replica => replica.SyncTime) is { } time ? $" ({SyncOf(time.TotalMilliseconds)})" : "";
        if (Has(Halted))
            yield return $"{disk} takes no writes: fix it and restart {node}; if that is impossible, stop {node} and run 'actors status'";
        else if (replicas.Exists(IsSlow))
            yield return $"{disk} is slow{sync}: check its load and limits with 'iostat -x', or {replace}";

        bool Has(ReplicaCondition conditions) => replicas.Exists(replica => replica.HasAny(conditions));
    }
}
