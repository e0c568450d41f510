using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;

namespace Actors.Swarms;

/// <summary>A shard forgets that it has given a range away. One member is cut off during a split, and an operator then continues the group from that member.</summary>
/// <remarks>The clients have ended their writes before. So the loss takes only the steps of the hand-over, and each key must keep its value.</remarks>
/// <param name="simulation">The run.</param>
/// <param name="outside">The operator's node.</param>
/// <param name="nodes">All nodes.</param>
/// <param name="history">Reports the steps of the hand-over.</param>
/// <param name="end">Waits for conditions.</param>
internal sealed class KeyspaceLoss(
    Simulation simulation, ClusterNode outside, IReadOnlyDictionary<NodeId, ClusterNode> nodes, ShardHistory history, KeyspaceEnd end)
{
    /// <summary>An event that a good sweep must see.</summary>
    public const string Forgotten = "a shard lost the decision about its range";

    private const string Property = "A Shard Gets Over An Accepted Loss";

    private Keyspace Keyspace => outside.Balancers[0].Keyspace;

    /// <summary>Runs until the map has confirmed the range of the shard.</summary>
    /// <exception cref="SimulationFailedException">A step did not succeed.</exception>
    public void Run()
    {
        var random = simulation.RandomFor("loss");
        var shard = Keyspace.Map!.Shards[random.Next(Keyspace.Map.Shards.Count)].Group;
        foreach (var other in Keyspace.Groups.Append(ShardMaps.Group))
            EqualMembersOf(other);
        var members = EqualMembersOf(shard);
        var left = members[random.Next(members.Count)];
        if (SplitWithout(left, shard, members) is not { } cut)
            return;
        end.Require(Property, () => AcceptLossAsync(shard, left));
        simulation.Reached(Forgotten);
        simulation.RunFor(TimeSpan.FromSeconds(random.NextDouble()));
        cut.End();
        end.Require(Property, () => IsConfirmedAsync(shard));
    }

    /// <summary>Waits until all nodes of a group are members with the same log. The group then continues without any one of them.</summary>
    private IReadOnlyList<NodeId> EqualMembersOf(GroupId group)
    {
        IReadOnlyList<NodeId> members = [];
        end.Require("Every Member Comes Back", async () =>
        {
            var replicas = (await outside.Admin.StatusAsync(group).ConfigureAwait(false)).Where(replica => replica.Role is not ReplicaRole.Outside).ToList();
            var primary = replicas.Find(replica => replica.Role is ReplicaRole.Primary);
            members = primary?.Members ?? [];
            return members.Count == primary?.Nodes.Count && members.Count == replicas.Count && replicas.DistinctBy(replica => (replica.LastEpoch, replica.LastIndex)).Count() == 1;
        });
        return members;
    }

    /// <summary>Splits the shard, and cuts a member off when the copy begins. An earlier cut would keep the new group from being founded.</summary>
    /// <returns>Null when a late order of a node has changed the shard first, and its copy had begun already.</returns>
    private NetworkFault? SplitWithout(NodeId left, GroupId shard, IReadOnlyList<NodeId> members)
    {
        var (whole, cut) = (Keyspace.Map!.RangeOf(shard), (NetworkFault?)null);
        history.OnStep += CutAtCopy;
        end.Require(Property, async () =>
        {
            var map = await Keyspace.Table!.ChangeAsync(map => IsMoving(map) || map.RangeOf(shard) != whole ? map : map.Split(shard, Keyspace.Name, members)).ConfigureAwait(false);
            return !IsMoving(map);
        });
        history.OnStep -= CutAtCopy;
        return cut;

        void CutAtCopy(GroupId group, byte[] step) => cut ??= group == shard && (RangeStepKind)step[0] is RangeStepKind.Give ? simulation.Network.Isolate(left) : null;

        static bool IsMoving(ShardMap map) => map.Moves.Any(move => move.IsUnderWay);
    }

    // The node that is cut off sees no other replica, so its own is the plan.
    private async Task<bool> AcceptLossAsync(GroupId shard, NodeId left)
    {
        var admin = nodes[left].Admin;
        await admin.AcceptLossAsync(await admin.PlanLossAsync(shard).ConfigureAwait(false)).ConfigureAwait(false);
        return true;
    }

    /// <summary>The balancer sees in the status that a shard is in doubt, and confirms its range.</summary>
    private async Task<bool> IsConfirmedAsync(GroupId shard) =>
        (await RangeRead.OwnerAsync(Keyspace.Group(shard)).ConfigureAwait(false)).Owner is { LostAt: > 0, IsInDoubt: false };
}
