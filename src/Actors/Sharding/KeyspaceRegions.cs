using Actors.Membership;

namespace Actors.Sharding;

/// <summary>The regions of a keyspace at one moment: their nodes, what they wait for, and the promises that their shards break.</summary>
/// <param name="settings">The settings with the present nodes.</param>
/// <param name="map">Null until the keyspace has begun.</param>
/// <param name="copies">The nodes of each group that has begun.</param>
internal sealed class KeyspaceRegions(KeyspaceSettings settings, ShardMap? map, ILookup<GroupId, NodeId> copies)
{
    private const int MostNamed = 3;

    /// <summary>One line for each way in which shards break the promise, with the home of these shards.</summary>
    public IEnumerable<(string Home, string Line)> Breaches =>
        from shard in settings.KnowsNodes ? map?.Shards ?? [] : []
        where copies.Contains(shard.Group)
        let breach = KeyspacePromise.Breach(settings, shard.Home, [.. copies[shard.Group]])
        where breach is not null
        group shard.Group.Name by (shard.Home, Breach: breach) into shards
        let subject = shards.Count() == 1 ? "" : "each of "
        let names = shards.Count() > MostNamed ? $"{shards.Count()} shards" : string.Join(", ", shards)
        select (shards.Key.Home,
            $"keyspace '{settings.Name}' breaks its promise {KeyspacePromise.TextOf(settings)}: {subject}{names} {shards.Key.Breach}");

    /// <summary>One line for each home whose keys have no shard that has begun.</summary>
    public IEnumerable<(string Home, string Line)> Waits =>
        from home in settings.Homes.Union(map?.Shards.Select(shard => shard.Home) ?? [])
        let line = WhyWaits(home)
        where line is not null
        select (home, line);

    /// <summary>The nodes that may get the shards of a home.</summary>
    public static List<NodeId> NodesOf(KeyspaceSettings settings, string home) => [.. settings.NodesOf(home).Except(settings.Leaving)];

    /// <summary>Says that no group can begin in a home, because its region has too few nodes; usually null.</summary>
    public static string? Shortage(KeyspaceSettings settings, string home)
    {
        if (!settings.KnowsNodes || settings.RegionOfHome(home) is not [_, ..] region)
            return null;
        if (settings.WhyHomeIsUnknown() is { } unknown)
            return $"keyspace '{settings.Name}' has {unknown}";
        var (nodes, needed) = (NodesOf(settings, home), settings.NodesNeededIn(home));
        var present = nodes.Count == 0 ? "no node" : $"{nodes.Count} {(nodes.Count == 1 ? "node" : "nodes")} ({string.Join(", ", nodes)})";
        return nodes.Count >= needed ? null
            : $"region {region} has {present}, and keyspace '{settings.Name}' needs {needed} there: start more, or correct actors.zone";
    }

    /// <summary>Why the keys of a home wait for nodes or for their first shard; usually null.</summary>
    public string? WhyWaits(string home)
    {
        if (!settings.KnowsNodes || map?.IsClosed(home) is true)
            return null;
        if (map is null)
            return settings.HasEnoughRegions ? Shortage(settings, home) : TooFewRegions();
        var shards = map.Shards.Where(shard => shard.Home == home).ToList();
        if (shards.Count > 0)
            return shards.TrueForAll(shard => copies.Contains(shard.Group)) ? null : Shortage(settings, home);
        if (home.Length == 0 || NodesOf(settings, home) is not [_, ..] nodes)
            return null;
        return Shortage(settings, home) ?? $"region {home} has no shard of keyspace '{settings.Name}' yet: "
            + $"it gets one when balancing is on, shard {map.HolderOf(home)} has a leader, "
            + $"and {settings.NodesNeededIn(home)} of {string.Join(", ", nodes)} are up";
    }

    private string TooFewRegions()
    {
        var regions = settings.Nodes.GroupBy(settings.RegionOf).Select(nodes => $"{nodes.Key} ({string.Join(", ", nodes)})");
        return $"keyspace '{settings.Name}' needs nodes in 3 regions for survive = region, and has them in {string.Join(", ", regions)}";
    }
}
