using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Akka.Configuration.Hocon;

namespace Actors.Hosting.Configuration;

/// <summary>The HOCON blocks of keyspaces, <c>actors.keyspaces.NAME</c>, and the tags of nodes that they name, <c>actors.tags</c>.</summary>
internal static class KeyspaceBlock
{
    // The map of a keyspace decides on the members of its groups, and the groups are all of one kind.
    internal static readonly string[] Keys =
    [
        "by", "shard-key", "shards", "copies", "on", "home", "survive", "near-copies", "split-above", "split-above-writes",
        .. ActorsBlock.GroupKeys.Except(["members", "copies", "protocol", "authority", "durability"]),
    ];

    private const string HomeInKey = "key";

    public static void AddAll(ReplicationOptions options, SettingsBlock actors, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines)
    {
        options.TagsBlock = actors.Block("tags");
        var keyspaces = actors.Block("keyspaces");
        foreach (var name in keyspaces.Names)
        {
            var (make, with) = Read(options, keyspaces.Block(name, Keys), stateMachines);
            options.AddKeyspace(name, make, with);
        }
    }

    /// <summary>Reads the block of a created keyspace.</summary>
    public static (Func<IStateMachine> Make, Func<KeyspaceSettings, KeyspaceSettings> With) Read(
        ReplicationOptions options, string name, HoconValue block, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines) =>
        Read(options, SettingsBlock.Of(block, $"actors.keyspaces.{name}", Keys), stateMachines);

    private static (Func<IStateMachine> Make, Func<KeyspaceSettings, KeyspaceSettings> With) Read(
        ReplicationOptions options, SettingsBlock block, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines)
    {
        var (make, group) = ActorsBlock.ReadGroup(block, stateMachines);
        var hasHomes = block.Has("home") && block.Text("home", "") == HomeInKey;
        var nodes = block.Has("on") ? Tagged(block, options.TagsBlock ?? throw block.Fault("on", "needs actors.tags in HOCON")) : null;
        return (make, defaults => defaults with
        {
            IsSorted = block.Word("by", ["hash", "range"]) == "range",
            ShardKeyParts = block.Count("shard-key", defaults.ShardKeyParts),
            HasHomes = hasHomes,
            HomeRegion = block.Has("home") && !hasHomes ? HomeRegionOf(block, options) : "",
            SurvivesRegion = block.Word("survive", ["zone", "region"]) == "region",
            SharesNearCopies = block.Word("near-copies", ["node", "region"]) == "region",
            SplitAboveBytes = block.Bytes("split-above", defaults.SplitAboveBytes),
            SplitAboveWrites = block.Count("split-above-writes", defaults.SplitAboveWrites),
            Shards = Given(block, "shards"),
            Copies = Given(block, "copies"),
            Nodes = [.. defaults.Nodes.Where(node => nodes?.Contains(node) != false)],
            Group = group,
        });
    }

    // 0 stands for the default, so nobody may write it.
    private static int Given(SettingsBlock block, string key) => block.Count(key, 0) is var count && (count > 0 || !block.Has(key)) ? count : throw block.Fault(key, $"= {count} must be at least 1");

    private static string HomeRegionOf(SettingsBlock keyspace, ReplicationOptions options)
    {
        var home = keyspace.Text("home", "");
        var regions = options.Zones.ToLookup(node => node.Value.Split('/')[0], node => new NodeId(node.Key));
        return home.Length > 0 && (regions.Contains(home) || options.IsOpen) ? home
            : throw keyspace.Fault("home", $"= {home} has no nodes in actors.regions; " + (regions.Count == 0 ? $"write such as actors.regions.{home} = [n1, n2, n3]" : $"there are {string.Join(", ", regions.Select(region => region.Key).Order(StringComparer.Ordinal))}"));
    }

    private static List<NodeId> Tagged(SettingsBlock keyspace, SettingsBlock tags)
    {
        var nodes = new SortedSet<NodeId>();
        foreach (var tag in keyspace.List("on"))
        {
            if (!tags.Has(tag))
                throw keyspace.Fault("on", $"names the tag '{tag}', which is not in actors.tags; " + (Nearest.To(tag, tags.Names) is { } nearest ? $"did you mean {nearest}?" : $"write such as actors.tags.{tag} = [n1, n2]"));
            nodes.UnionWith(tags.List(tag).Select(node => new NodeId(node)));
        }

        return [.. nodes];
    }
}
