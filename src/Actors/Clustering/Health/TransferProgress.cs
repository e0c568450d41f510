using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>A state transfer to a node. Both sizes are estimates of the stores.</summary>
internal sealed record TransferProgress(GroupId Group, NodeId Node, long Bytes, long TotalBytes)
{
    /// <summary>It stays below 100, because the transfer still runs.</summary>
    public long Percent => Math.Min(99, 100 * Bytes / Math.Max(1, TotalBytes));

    public string Line => $"{Node} fetches the state of {Group}: {Percent} % of about {Sizes.Size(TotalBytes)}";

    public static IReadOnlyList<TransferProgress> In(IEnumerable<ReplicaStatus> answers) =>
    [
        .. from replicas in answers.GroupBy(replica => replica.Group)
           from receiver in replicas
           where receiver.FetchedBytes is not null
           let total = ReplicaStatus.LeaderIn(replicas)?.StateBytes ?? replicas.Max(replica => replica.StateBytes)
           select new TransferProgress(replicas.Key, receiver.Node, receiver.FetchedBytes.GetValueOrDefault(), total),
    ];
}
