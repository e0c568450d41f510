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
    public EdgeHosts Hosts { get; init; } = EdgeHosts.None;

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
            "example-origin", "acme", .. LocalSettings.Keys,
        ]);

    /// <exception cref="ConfigurationException">One line that names the wrong setting.</exception>
    public static NetworkSettings Read(Config config, ReplicationOptions node)
    {
        var block = BlockOf(config);
        var nodes = block.Block("nodes");
        if (nodes.Names.Count == 0)
            throw block.Fault("nodes", "is missing: it names the edges, such as e1 { viewers = \"127.0.0.1:8090\", peers = \"127.0.0.1:8191\" }");
        var defaults = new NetworkSettings(node.Cluster, node.Node, RegionOf(node, node.Node), [.. nodes.Names.Select(name => ReadEdge(nodes, name, node))]);
        var nodeAddresses = node.Nodes.Values
            .Select(text => NodeAddress.TryParse(text, out var address, out _) ? address : (NodeAddress?)null);
        var disk = block.Has("disk") && block.IsBlock("disk")
            ? block.Block("disk", "size").Bytes("size", defaults.DiskBytes)
            : block.Bytes("disk", defaults.DiskBytes);
        var settings = defaults with
        {
            Domain = block.Has("domain") ? Distribution.HostName(block, "domain", block.Text("domain", "")) : defaults.Domain,
            Lease = block.Time("edge-lease", defaults.Lease, least: TimeSpan.FromSeconds(2)),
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
            Networks = ReadNetworks(block.Block("networks"), defaults.Edges),
            Distributions = block.Block("distributions").Names.ToDictionary(name => name, name => SettingsDocument.Of(config.GetValue($"{Path}.distributions").GetChildObject(name))),
            ExampleOrigin = block.Port("example-origin"),
            Listeners = [.. defaults.Edges.SelectMany(edge => new[] { edge.Viewers, edge.Peers, edge.Tls }).Append(node.Http).Concat(nodeAddresses).OfType<NodeAddress>()],
        };
        if (settings.Listeners.GroupBy(address => address).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw block.Fault("nodes", $"uses {twice.Key}, which another listener has too: each listener needs its own address");
        settings = settings with { Listeners = [.. settings.Listeners.Union(settings.Edges.SelectMany(edge => edge.Published))] };
        foreach (var (name, document) in settings.Distributions)
            Distribution.Read(document.ToJsonString(), settings, $"{Path}.distributions.{name}");
        return settings;
    }

    private static string RegionOf(ReplicationOptions options, string node) => options.Zones.TryGetValue(node, out var zone) ? zone.Split('/')[0] : "default";

    private static EdgeAddress ReadEdge(SettingsBlock nodes, string name, ReplicationOptions options)
    {
        if (!options.Nodes.ContainsKey(name))
            throw nodes.Fault(name, $"is not one of actors.nodes: {string.Join(", ", options.Nodes.Keys)}");
        var block = nodes.Block(name, "viewers", "peers", "tls", "listen", "peers-listen", "publish");
        var edge = new EdgeAddress(name, RegionOf(options, name), Address("viewers"), Address("peers"), block.Has("tls") ? Address("tls") : null);
        var mayLeaveLoopback = options.Insecure || options.TlsFolder.Length > 0;
        Listening.RequireAllowed($"{block.Path}.peers", edge.Peers.ToString(), edge.Peers.Host, mayLeaveLoopback);
        return edge with { Hosts = EdgeHosts.Read(block, mayLeaveLoopback) };

        NodeAddress Address(string key)
        {
            var text = block.Text(key, $"the address at which the edge listens for {key}, such as \"127.0.0.1:8090\"");
            return !NodeAddress.TryParse(text, out var address, out var error) ? throw block.Fault(key, $"= {text} {error}")
                : address.IsWildcard ? throw block.Fault(key, $"= {text} is not an address that others can connect to: "
                    + $"write the address of the machine, and {(key == "peers" ? "peers-listen" : "listen")} = \"{address.Host}\"")
                : address;
        }
    }

    private static RegionTable ReadNetworks(SettingsBlock block, IReadOnlyList<EdgeAddress> edges) => new([..
        from region in block.Names
        from text in edges.Any(edge => edge.Region == region) ? block.Words(region) : throw block.Fault(region, "is not a region with edges: see actors.regions")
        select new RegionNetwork(IPNetwork.TryParse(text, out _) ? text : throw block.Fault(region, $"has '{text}', which is not a network: write such as \"192.0.2.0/24\""), region)]);
}
