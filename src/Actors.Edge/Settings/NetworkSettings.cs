using System.Net;
using System.Text.Json.Nodes;
using Actors.Edge.Certificates;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.HttpCache;
using Akka.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The place and the listeners of one edge.</summary>
/// <param name="Viewers">For viewers, in plain text.</param>
/// <param name="Peers">For the other nodes.</param>
/// <param name="Tls">For viewers, with TLS.</param>
internal sealed record EdgeAddress(string Name, string Region, NodeAddress Viewers, NodeAddress Peers, NodeAddress? Tls = null)
{
    public const int UsualWeight = 100;
    public const int MaxWeight = 10_000;

    public EdgeHosts Hosts { get; init; } = EdgeHosts.None;

    /// <summary>The edge's share of the viewers in its region. Other nodes learn it from the edge's report.</summary>
    public int Weight { get; init; } = UsualWeight;

    /// <summary>The block of the configuration that has these addresses.</summary>
    public string Setting { get; init; } = NetworkSettings.Path;

    /// <summary>The decommission of the edge has begun.</summary>
    public bool IsLeaving { get; init; }

    public IEnumerable<NodeAddress> Listeners => new[] { Viewers, Peers, Tls }.OfType<NodeAddress>();

    /// <summary>Where DNS sends viewers.</summary>
    public IEnumerable<NodeAddress> Published =>
        new[] { Viewers, Tls }.OfType<NodeAddress>().SelectMany(address => EdgeHosts.At(Hosts.Publish, address));
}

/// <summary>The HOCON block <c>actors.edges</c>, as one node sees it.</summary>
internal sealed record NetworkSettings(string Cluster, string Node, string Region, IReadOnlyList<EdgeAddress> Edges)
{
    public const string Path = "actors.edges";

    /// <summary>By this share, the clocks of two nodes may differ in speed.</summary>
    public const double MaxClockDrift = 0.05;

    private static readonly string[] AddressKeys = ["viewers", "peers", "tls", "listen", "peers-listen", "publish", "weight"];

    /// <summary>The cluster has seeds, so edges come and go.</summary>
    public bool IsOpen { get; init; }

    /// <summary>False for the configuration of an open network, which need not name other edges.</summary>
    public bool HasAllEdges { get; init; } = true;

    /// <summary>The regions that a setting may name. Empty when any name is possible, because the edges are not known.</summary>
    public string[] Regions => HasAllEdges ? [.. Edges.Select(edge => edge.Region).Distinct()] : [];

    /// <summary>Name servers hear of a decommission within seconds, and resolvers then keep their answers for the records' time.</summary>
    public TimeSpan DnsTime { get; init; } = TimeSpan.FromSeconds(Peers.NetworkStatus.RecordSeconds + 5);

    /// <summary>How long an edge that leaves then waits for its viewers' connections.</summary>
    public TimeSpan DrainTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The host names of distributions end with it.</summary>
    public string Domain { get; init; } = "edge.localhost";

    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(10);
    public TimeSpan StageTime { get; init; } = TimeSpan.FromSeconds(30);
    public TimeSpan PeerTimeout { get; init; } = TimeSpan.FromSeconds(2);
    public LocalSettings Local { get; init; } = new();

    /// <summary>0 for a cache in memory only.</summary>
    public long DiskBytes { get; init; } = 10L << 30;

    /// <summary>The folder with the certificates for viewers.</summary>
    public string Certificates { get; init; } = "certificates";

    /// <summary>Null when this node can neither order certificates nor open their keys.</summary>
    public AcmeSettings? Acme { get; init; }

    /// <summary>No certificate authority can reach the names that the network gives.</summary>
    public bool HasLocalDomain => $".{Domain}".EndsWith(".localhost", StringComparison.Ordinal);

    public RegionTable Networks { get; init; } = new([]);

    /// <summary>The full path of a file for <see cref="Locations"/>; usually null.</summary>
    public string? LocationsFile { get; init; }

    /// <summary>The places that regions state, for <see cref="Locations"/>.</summary>
    public IReadOnlyDictionary<string, Place> Places { get; init; } = new Dictionary<string, Place>();

    /// <summary>Distributions that are created once, by the names that the configuration gives them.</summary>
    public IReadOnlyDictionary<string, JsonObject> Distributions { get; init; } = new Dictionary<string, JsonObject>();

    /// <summary>The port at which <c>actors up</c> starts the example origin.</summary>
    public int? ExampleOrigin { get; init; }

    /// <summary>The addresses that no origin may have.</summary>
    public IReadOnlyList<NodeAddress> Listeners { get; init; } = [];

    /// <summary>Null on a node that is no edge.</summary>
    public EdgeAddress? Self => Edges.FirstOrDefault(edge => edge.Name == Node);

    /// <summary>Marks the requests to origins in the header <c>CDN-Loop</c> (RFC 8586).</summary>
    public string LoopMark => $"actors-{Cluster}.{Domain}";

    /// <summary>This long after its commit, an invalidation holds at every edge with <c>when-cut-off = ask</c>.</summary>
    public TimeSpan Bound => Lease * (1 + MaxClockDrift);

    public static SettingsBlock BlockOf(Config config) => SettingsBlock.Of(
        config, Path,
        [
            "control", "nodes", "domain", "edge-lease", "stage-time", "peer-timeout", "certificates", "networks", "distributions",
            "example-origin", "acme", "drain-time", "locations", "places", .. AddressKeys, .. LocalSettings.Keys,
        ]);

    /// <exception cref="ConfigurationException">One line that names the wrong setting.</exception>
    public static NetworkSettings Read(Config config, ReplicationOptions node)
    {
        var block = BlockOf(config);
        var defaults = new NetworkSettings(node.Cluster, node.Node, RegionOf(node, node.Node), ReadEdges(block, node))
        {
            IsOpen = node.IsOpen,
            HasAllEdges = !node.IsOpen,
        };
        var nodeAddresses = node.Nodes.Values.Append(node.Address).Distinct()
            .Select(text => NodeAddress.TryParse(text, out var address, out _) ? address : (NodeAddress?)null);
        var disk = block.Has("disk") && block.IsBlock("disk")
            ? block.Block("disk", "size").Bytes("size", defaults.DiskBytes)
            : block.Bytes("disk", defaults.DiskBytes);
        var settings = defaults with
        {
            Domain = block.Has("domain") ? Distribution.HostName(block, "domain", block.Text("domain", "")) : defaults.Domain,
            Lease = block.Time("edge-lease", defaults.Lease, least: TimeSpan.FromSeconds(2)),
            DrainTime = block.Duration("drain-time", defaults.DrainTime),
            StageTime = block.Duration("stage-time", defaults.StageTime),
            PeerTimeout = block.Time("peer-timeout", defaults.PeerTimeout, least: TimeSpan.FromMilliseconds(100)),
            Local = block.Bytes("memory", long.MaxValue) >= 1 << 20
                ? LocalSettings.Read(block, maxObject: memory => memory / 16, isEdge: defaults.Self is not null)
                : throw block.Fault("memory", "must be at least 1 MiB"),
            DiskBytes = disk is 0 or >= HttpCacheOptions.MinDiskBytes
                ? disk
                : throw block.Fault("disk", "must be at least 16 MiB, or 0 for none"),
            Certificates = block.Has("certificates") ? block.Text("certificates", "") : defaults.Certificates,
            Acme = AcmeSettings.Read(block),
            Networks = ReadNetworks(block.Block("networks"), defaults.Regions),
            LocationsFile = block.Has("locations") ? System.IO.Path.GetFullPath(block.Text("locations", "")) : null,
            Places = ReadPlaces(block.Block("places"), defaults.Regions),
            Distributions = block.Block("distributions").Names.ToDictionary(name => name, name => SettingsDocument.Of(config.GetValue($"{Path}.distributions").GetChildObject(name))),
            ExampleOrigin = block.Port("example-origin"),
            Listeners = [.. defaults.Edges.SelectMany(edge => edge.Listeners), .. nodeAddresses.Prepend(node.Http).OfType<NodeAddress>()],
        };
        if (settings.Listeners.GroupBy(address => address).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw block.Fault(
                block.Has("viewers") ? "viewers" : "nodes",
                $"uses {twice.Key}, which another listener has too: each listener needs its own address");
        }

        settings = settings with { Listeners = [.. settings.Listeners.Union(settings.Edges.SelectMany(edge => edge.Published))] };
        foreach (var (name, document) in settings.Distributions)
            Distribution.Read(document.ToJsonString(), settings, $"{Path}.distributions.{name}");
        return settings;
    }

    /// <param name="zone">See <see cref="Clustering.NodeCard.Zone"/>.</param>
    public static string RegionOf(string zone) => zone.Length > 0 ? zone.Split('/')[0] : "default";

    public string RegionIn(SettingsBlock block, string key) => Regions is [_, ..] known ? block.Word(key, known) : block.Text(key, "");

    private static string RegionOf(ReplicationOptions options, string node) =>
        RegionOf(options.Zones.TryGetValue(node, out var zone) ? zone : "");

    private static List<EdgeAddress> ReadEdges(SettingsBlock block, ReplicationOptions options)
    {
        var (nodes, ownKey) = (block.Block("nodes"), Array.Find(AddressKeys, block.Has));
        if (ownKey is not null && !options.IsOpen)
            throw block.Fault(ownKey, $"needs actors.seeds: with a fixed list, write it in {Path}.nodes.{options.Node}");
        if (ownKey is not null && nodes.Names.Contains(options.Node))
            throw block.Fault(ownKey, $"and {Path}.nodes.{options.Node} both give the addresses of this edge: write one of them");
        if (nodes.Names.Count == 0 && !options.IsOpen)
        {
            throw block.Fault(
                "nodes", "is missing: it names the edges, such as e1 { viewers = \"127.0.0.1:8090\", peers = \"127.0.0.1:8191\" }");
        }

        if (nodes.Names.FirstOrDefault(name => !options.IsOpen && !options.Nodes.ContainsKey(name)) is { } unknown)
            throw nodes.Fault(unknown, $"is not one of actors.nodes: {string.Join(", ", options.Nodes.Keys)}");
        var listed = nodes.Names.Select(name => ReadEdge(nodes.Block(name, AddressKeys), name, options));
        return ownKey is null ? [.. listed] : [.. listed, ReadEdge(block, options.Node, options)];
    }

    private static EdgeAddress ReadEdge(SettingsBlock block, string name, ReplicationOptions options)
    {
        var edge = new EdgeAddress(name, RegionOf(options, name), Address("viewers"), Address("peers"), block.Has("tls") ? Address("tls") : null);
        var mayLeaveLoopback = options.Insecure || options.TlsFolder.Length > 0;
        Listening.RequireAllowed($"{block.Path}.peers", edge.Peers.ToString(), edge.Peers.Host, mayLeaveLoopback);
        var weight = block.Count("weight", EdgeAddress.UsualWeight);
        if (weight > EdgeAddress.MaxWeight)
            throw block.Fault("weight", $"= {weight} must be from 0 to {EdgeAddress.MaxWeight}");
        return edge with { Hosts = EdgeHosts.Read(block, mayLeaveLoopback), Weight = weight, Setting = block.Path };

        NodeAddress Address(string key)
        {
            var text = block.Text(key, $"the address at which the edge listens for {key}, such as \"127.0.0.1:8090\"");
            return !NodeAddress.TryParse(text, out var address, out var error) ? throw block.Fault(key, $"= {text} {error}")
                : address.IsWildcard ? throw block.Fault(key, $"= {text} is not an address that others can connect to: "
                    + $"write the address of the machine, and {(key == "peers" ? "peers-listen" : "listen")} = \"{address.Host}\"")
                : address;
        }
    }

    private static IEnumerable<string> RegionsIn(SettingsBlock block, string[] regions) => block.Names.Select(region =>
        regions is [] || regions.Contains(region) ? region : throw block.Fault(region, "is not a region with edges: see actors.regions"));

    private static Dictionary<string, Place> ReadPlaces(SettingsBlock block, string[] regions) =>
        RegionsIn(block, regions).ToDictionary(region => region, region => Place.Read(block, region));

    private static RegionTable ReadNetworks(SettingsBlock block, string[] regions) => new([..
        from region in RegionsIn(block, regions)
        from text in block.Words(region)
        select new RegionNetwork(IPNetwork.TryParse(text, out _) ? text : throw block.Fault(region, $"has '{text}', which is not a network: write such as \"192.0.2.0/24\""), region)]);
}
