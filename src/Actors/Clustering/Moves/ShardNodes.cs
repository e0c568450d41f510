using Actors.Balancing;
using Actors.Membership;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>Tells the keyspaces which nodes may hold their shards, by this node's copy of the root.</summary>
internal sealed class ShardNodes(LocalRoot local) : IShardNodes
{
    public IEnumerable<NodeId> Leaving => local.Copy.Nodes.Values.Where(node => node.IsLeaving).Select(node => node.Name);

    public IReadOnlyList<(GroupId Group, NodeId Node)> Copies => RecordedLoad.CopiesIn(local.Copy);

    public JoinBudget Joins => RecordedLoad.JoinsIn(local.Copy);

    // Each node says itself whether it may hold shards, because the settings of the other nodes may not name it.
    public KeyspaceSettings Present(KeyspaceSettings keyspace)
    {
        var cards = local.Copy.Nodes.Values.Where(node => node.State is not NodeState.Removed).Select(node => node.Card).ToList();
        var holders = cards.FindAll(card => card.Keyspaces.Contains((keyspace.Name, true)));
        if (!local.Copy.Cluster.IsSettled)
            return keyspace;
        keyspace = keyspace with { Leaving = [.. Leaving] };
        if (!keyspace.IsOpen)
            return keyspace;
        keyspace = keyspace with
        {
            ClusterSize = Math.Max(1, local.Copy.Usable.Count()),
            Zones = cards.Where(card => card.Zone.Length > 0).ToDictionary(card => card.Name, card => card.Zone),
        };
        return holders.Count == 0 ? keyspace : keyspace with
        {
            Nodes = [.. holders.Select(card => card.Name)],
            AwaitedNodes = local.Copy.Usable.Count(card => card.Keyspaces.All(each => each.Name != keyspace.Name)),
        };
    }

    // In a roll-out that adds the keyspace, its first node would get all shards.
    public bool MayBegin(KeyspaceSettings keyspace)
    {
        var said = local.Copy.Usable.Select(card => (card.Name, Word: card.Keyspaces.FirstOrDefault(each => each.Name == keyspace.Name)))
            .ToList();
        var holders = said.Count(node => node.Word.MayHold);
        return !keyspace.IsOpen || (local.Copy.Cluster.IsSettled && holders > 0 && Present(keyspace).HasEnoughRegions
            && (holders >= Quorum.Majority(said.Count) || said.TrueForAll(node => node.Word.Name is not null)));
    }
}
