using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>Handles the loss of a disk in a chain whose view has shrunk to one member, which is beyond what a chain survives.</summary>
/// <remarks>No learner can prove that it has all that the member had committed. So only an operator can let the chain continue.</remarks>
internal sealed class LoneMember(SimCluster cluster, GroupId chain)
{
    private readonly Dictionary<NodeId, Applied> _applied = [];

    public NodeParts Watch(NodeParts parts) => parts with
    {
        Environment = shipped =>
        {
            var environment = parts.Environment(shipped);
            return environment with { StateReached = environment.StateReached + ((applier, _) => Note(parts.Node, applier)) };
        },
    };

    /// <summary>True when no other node has an entry that this one has applied. Its loss would rightly change the sum of money.</summary>
    public bool HasOnlyCopy(NodeId node)
    {
        if (!_applied.TryGetValue(node, out var own))
            return false;
        var key = new GroupKeys(own.Group).Entry(own.Index);
        return !cluster.Members.Any(other => other.Name != node && (HasLogged(other) || HasApplied(other)));

        bool HasLogged(SimMember other) => other.Machine.Disk.Get(Table.Log, key) is not null;

        bool HasApplied(SimMember other) => _applied.GetValueOrDefault(other.Name)?.Index >= own.Index;
    }

    /// <summary>Runs <c>actors accept-loss</c>, but only if the chain's only member has come back without its data.</summary>
    public void AcceptLossIfWiped(IClusterAdmin admin, IEnumerable<ReplicaStatus> statuses)
    {
        var replicas = statuses.Where(replica => replica.Group.Name == chain).ToList();
        var view = replicas.Where(replica => replica.LastIndex > 0).MaxBy(replica => replica.Epoch)?.Members;
        if (view is [var member] && replicas.Exists(replica => replica.Node == member && replica.LastIndex == 0))
            cluster.Await(admin.AcceptLossAsync(cluster.Await(admin.PlanLossAsync(chain))));
    }

    private void Note(NodeId node, Applier applier)
    {
        if (applier.Group.Name == chain && applier.State is StateSpace { IsOverlay: false })
            _applied[node] = new Applied(applier.Group, applier.Position.Index);
    }

    private sealed record Applied(GroupId Group, long Index);
}
