namespace Actors.Hosting.Configuration;

/// <summary>The HOCON block <c>actors.regions</c>: regions with their nodes, or with zones and their nodes.</summary>
internal static class RegionsBlock
{
    /// <summary>Reads the zones of all nodes, and the roles that this node gets from its zone and its tags.</summary>
    public static void ReadTo(ReplicationOptions options, SettingsBlock actors)
    {
        var (regions, tags) = (actors.Block("regions"), actors.Block("tags"));
        foreach (var region in regions.Names)
        {
            if (!regions.IsBlock(region))
            {
                Add(regions, region, region);
                continue;
            }

            var zones = regions.Block(region);
            foreach (var zone in zones.Names)
                Add(zones, zone, $"{region}/{zone}");
        }

        if (actors.Has("zone"))
            ReadOwnZone(options, actors);
        options.Tags = [.. tags.Names.Where(tag => tags.List(tag).Contains(options.Node))];
        foreach (var tag in tags.Names)
        {
            if (tags.List(tag).FirstOrDefault(node => !options.IsOpen && !options.Nodes.ContainsKey(node)) is { } unknown)
                throw tags.Fault(tag, $"names '{unknown}', which is not one of actors.nodes: {string.Join(", ", options.Nodes.Keys)}");
        }

        var place = options.Zones.TryGetValue(options.Node, out var own) ? own.Split('/') : [];
        options.Roles = [
            .. place.Take(1).Select(region => $"region-{region}"),
            .. place.Skip(1).Select(zone => $"zone-{place[0]}-{zone}"),
            .. options.Tags];

        void Add(SettingsBlock block, string key, string zone)
        {
            foreach (var node in block.List(key))
            {
                if (!options.Zones.TryAdd(node, zone))
                    throw block.Fault(key, $"names {node}, which is in {options.Zones[node]} already: a node is in one zone");
            }
        }
    }

    private static void ReadOwnZone(ReplicationOptions options, SettingsBlock actors)
    {
        var zone = actors.Text("zone", "");
        if (!options.IsOpen)
            throw actors.Fault("zone", "needs actors.seeds: with actors.nodes, name the zones of all nodes in actors.regions");
        if (zone.Length > 128 || zone.Split('/') is not ([[_, ..]] or [[_, ..], [_, ..]]))
            throw actors.Fault("zone", $"= {zone} is not a zone: write REGION or REGION/ZONE, such as eu/a");
        if (!options.Zones.TryAdd(options.Node, zone) && options.Zones[options.Node] != zone)
            throw actors.Fault(
                "zone", $"= {zone}, but actors.regions has {options.Node} in {options.Zones[options.Node]}: write one of them");
    }
}
