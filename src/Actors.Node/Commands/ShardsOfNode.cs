using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>The shards of a keyspace that a node holds.</summary>
/// <param name="Node">The node.</param>
/// <param name="Shards">The shards, in the order of their places, each with the mark whether the node leads it.</param>
internal sealed record ShardsOfNode(string Node, IReadOnlyList<(GroupEntry Shard, bool IsLed)> Shards)
{
    /// <summary>The first word of the role that the status shows.</summary>
    public const string Leads = "leads";

    public int Led => Shards.Count(shard => shard.IsLed);

    /// <summary>About how many bytes the node's copies take.</summary>
    public long Bytes => Shards.Sum(shard => shard.Shard.StateBytes);

    /// <summary>How many log entries the shards commit per second that the node leads.</summary>
    public double EntriesPerSecond => Shards.Where(shard => shard.IsLed).Sum(shard => shard.Shard.EntriesPerSecond);

    /// <summary>One entry for each node that holds a shard, by name.</summary>
    /// <param name="keyspace">The groups of one keyspace.</param>
    public static IEnumerable<ShardsOfNode> Of(IEnumerable<GroupEntry> keyspace) =>
        from shard in keyspace
        from member in shard.Members
        where Roles.IsMember(member.Role)
        group (shard, Roles.Leads(member.Role)) by member.Node into held
        orderby held.Key
        select new ShardsOfNode(held.Key, [.. held]);

    /// <summary>The name of a shard without that of its keyspace.</summary>
    public static string NameOf(GroupEntry shard) => shard.Name[(shard.Keyspace!.Length + 1)..];
}
