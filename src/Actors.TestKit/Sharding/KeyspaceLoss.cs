using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>A shard forgets that it has given a range away. One member is cut off during a split, and an operator then continues the group from that member.</summary>
/// <remarks>The clients have ended their writes before. So the loss takes only the steps of the hand-over, and each key must keep its value.</remarks>
/// <param name="simulation">The run.</param>
/// <param name="outside">The operator's node.</param>
/// <param name="history">Reports the steps of the hand-over.</param>
/// <param name="end">Waits for conditions.</param>
internal sealed class KeyspaceLoss(Simulation simulation, OutsideNode outside, ShardHistory history, KeyspaceEnd end)
{
    /// <summary>An event that a good sweep must see.</summary>
    public const string Forgotten = "a shard lost the decision about its range";

    private const string Property = "A Shard Gets Over An Accepted Loss";

    /// <summary>Runs until the map has confirmed the range of the shard.</summary>
    /// <exception cref="SimulationFailedException">A step did not succeed.</exception>
    public void Run()
    {
        var random = simulation.RandomFor("loss");
        var shard = outside.Keyspace.Map!.Shards[random.Next(outside.Keyspace.Map.Shards.Count)].Group;
        foreach (var other in outside.Keyspace.Groups.Append(ShardMaps.Group))
            EqualMembersOf(other);
        var members = EqualMembersOf(shard);
        var left = members[random.Next(members.Count)];
        if (SplitWithout(left, shard, members) is not { } cut)
            return;
        end.Require(Property, () => AcceptLossAsync(shard, left));
        simulation.Reached(Forgotten);
        simulation.RunFor(TimeSpan.FromSeconds(random.NextDouble()));
        cut.End();
        end.Require(Property, () => ConfirmAsync(shard));
    }

    /// <summary>Waits until all nodes of a group are members with the same log. The group then continues without any one of them.</summary>
    private IReadOnlyList<NodeId> EqualMembersOf(GroupId group)
    {
        IReadOnlyList<NodeId> members = [];
        end.Require("Every Member Comes Back", async () =>
        {
            var replicas = (await outside.Handle(group).StatusAsync(CopyPlacer.Patience).ConfigureAwait(false)).Where(replica => replica.Role is not ReplicaRole.Outside).ToList();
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
        var (whole, cut) = (outside.Keyspace.Map!.RangeOf(shard), (NetworkFault?)null);
        history.OnStep += CutAtCopy;
        end.Require(Property, async () =>
        {
            var map = await outside.Table.ChangeAsync(map => IsMoving(map) || map.RangeOf(shard) != whole ? map : map.Split(shard, outside.Keyspace.Name, members)).ConfigureAwait(false);
            return !IsMoving(map);
        });
        history.OnStep -= CutAtCopy;
        return cut;

        void CutAtCopy(GroupId group, byte[] step) => cut ??= group == shard && (RangeStepKind)step[0] is RangeStepKind.Give ? simulation.Network.Isolate(left) : null;

        static bool IsMoving(ShardMap map) => map.Moves.Any(move => move.IsUnderWay);
    }

    private async Task<bool> AcceptLossAsync(GroupId shard, NodeId left)
    {
        var (node, refusal) = (simulation.Node(left), new TaskCompletionSource<string>());
        var order = new AcceptLoss(new LogOnDisk(node, new GroupKeys(shard)).Last.Position, refusal.SetResult);
        node.Actor(ReplicationNode.Name).Tell(new ForReplica(shard, order), ActorRefs.NoSender);
        return await refusal.Task.ConfigureAwait(false) is "";
    }

    /// <summary>Does the work of the balancer, which sees in the status that a shard is in doubt.</summary>
    private async Task<bool> ConfirmAsync(GroupId shard)
    {
        await new RangeMover(outside.Table, outside.Group, outside.Time, simulation.Note).ConfirmAsync(shard).ConfigureAwait(false);
        var (owner, _) = await RangeRead.OwnerAsync(outside.Group(shard)).ConfigureAwait(false);
        return owner is { LostAt: > 0, IsInDoubt: false };
    }
}
