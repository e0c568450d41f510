using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>A group or keyspace as the root knows it. A program has declared it, or it has a <see cref="Definition"/>.</summary>
/// <param name="Groups">The record of the group, or those of the shards.</param>
internal sealed record DeclaredSet(string Name, bool IsKeyspace, IReadOnlyList<PlaceRecord> Groups)
{
    public bool IsCreated { get; private init; }

    public int Generation => Groups[0].Group.Generation;

    public static IEnumerable<DeclaredSet> In(RootCopy copy)
    {
        var keyspaces = copy.Keyspaces();
        return from record in copy.Groups.Values
               where ReservedGroups.HasUserData(record.Group)
               let owner = GroupDescriptor.FromName(record.Group).Owner
               let isShard = keyspaces.Contains(owner)
               group record by (Name: isShard ? owner : record.Group.Name.Value, IsKeyspace: isShard) into set
               let definition = copy.DefinitionOf(set.Key.Name, set.Key.IsKeyspace)
               where definition is null or { State: DefinitionState.Live }
               select new DeclaredSet(set.Key.Name, set.Key.IsKeyspace, [.. set]) { IsCreated = definition is not null };
    }

    /// <summary>The nodes that must lack it before it is retired: its own, or all when its own are gone.</summary>
    public List<NodeId> WitnessesIn(RootCopy copy)
    {
        List<NodeId> holders = [.. Groups.SelectMany(group => group.Nodes).Distinct().Where(node => !copy.IsGone(node)).Order()];
        return holders.Count > 0 ? holders : [.. copy.Usable.Select(node => node.Name)];
    }
}
