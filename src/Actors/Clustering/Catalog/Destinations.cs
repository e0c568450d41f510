using System.Text;
using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>Finds the group that takes a message of a state machine. A wrong answer only delays the message.</summary>
internal static class Destinations
{
    public static Destination Find(ILocalGroups node, RootCopy? root, Envelope envelope)
    {
        var (name, key, _) = envelope;
        var kind = key is null ? "group" : "keyspace";
        var created = root?.DefinitionOf(name, isKeyspace: key is not null);
        if (created is { IsDeleted: true })
            return Destination.None($"{kind} '{name}' is deleted");
        if (key is not null && node.Replication.FindKeyspace(name) is Keyspace { Map: { } map } keyspace)
            return In(keyspace, map, Encoding.UTF8.GetBytes(key));
        var group = (root ?? RootCopy.Empty).PresentOf(new GroupId(name));
        var isKnown = key is null && (node.SettingsOf(group) is not null || root?.Group(group) is not null);
        if (!isKnown)
            return Destination.Unknown($"{node.Id} knows no {kind} '{name}'");
        return node.Replication.IsShard(group)
            ? Destination.None($"'{name}' is a shard: send to its keyspace")
            : new Destination(group, envelope.Space);
    }

    /// <summary>Finds the group that has a row now, from a group that had it. Null after a deletion.</summary>
    public static GroupOperations? OwnerOf(ILocalGroups node, RootCopy? root, GroupId earlier, byte[] row)
    {
        if (root?.IsDeleted(earlier) is true)
            return null;
        var keyspace = node.Replication.FindKeyspace(ShardNames.OwnerOf(earlier).Keyspace);
        return node.ClientOf(keyspace is Keyspace { Map: { } map } ? map.Shards[map.Find(row)].Group : earlier).Operations;
    }

    private static Destination In(Keyspace keyspace, ShardMap map, byte[] key)
    {
        if (!ShardKey.TryGet(key, keyspace.Order.Parts, out var shardKey))
            return Destination.None(keyspace.TooFewParts(key));
        var space = keyspace.Order.SpaceOf(shardKey);
        var shard = map.Shards[map.Find(space)];
        return keyspace.Order.RegionOf(space) is [_, ..] region && !map.Accepts(space, region)
            ? Destination.None($"keyspace '{keyspace.Name}' has no region '{region}'")
            : new Destination(shard.Group, space);
    }
}
