using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>The load of the nodes by the records of the root. System groups are so small that they do not count.</summary>
internal static class RecordedLoad
{
    public static List<(GroupId Group, NodeId Node)> CopiesIn(RootCopy copy) =>
        [.. Counted(copy).SelectMany(group => group.Nodes, (group, node) => (group.Group, node))];

    public static JoinBudget JoinsIn(RootCopy copy)
    {
        var shards = Counted(copy).Count(group => group.Placing is Placing.Shard);
        return JoinBudget.Of(copy.Usable.Count(), shards, Counted(copy).Count() - shards);
    }

    private static IEnumerable<PlaceRecord> Counted(RootCopy copy) =>
        copy.Groups.Values.Where(group => group.Placing is not Placing.System);
}
