using System.Net.Security;
using Actors.Clustering;
using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.HttpCache;
using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Edge.Simulation;

/// <summary>Answers for all origins.</summary>
internal delegate Task<HttpResponseMessage> SimOrigin(SimProcess from, HttpRequestMessage request, Portion? portion, CancellationToken cancellation);

/// <summary>The latest run of a node.</summary>
/// <param name="Edge">Null on a member of the control group.</param>
internal sealed record SimHost(SimProcess Process, NetworkNode Node, EdgeNode? Edge, ClusterNode Cluster);

/// <summary>A delivery network in a simulation: the shipped control group, and the shipped edges with their caches in memory.</summary>
/// <remarks>
/// In a fixed list, changes reach the edges as single packets, which is less than reliable broadcast promises.
/// In an open network, each node has the shipped root, and knows only its own addresses.
/// </remarks>
internal sealed class SimEdges(TestKit.Simulation simulation, NetworkSettings settings, SimOrigin origin) : IDisposable
{
    private static readonly GroupId Group = new("edges");

    private readonly Dictionary<string, SimHost> _hosts = [];
    private readonly List<ServiceProvider> _services = [];

    private GroupSettings _group = null!;

    public SimOrigin Origin => origin;

    /// <summary>Called at each start of a node.</summary>
    public Action<SimHost>? Started { get; set; }

    /// <summary>Answers in place of each edge that another one asks for an object, as an edge of another version would.</summary>
    public RequestDelegate? OtherVersion { get; set; }

    /// <summary>This edge gets no broadcasts, so it learns of changes only when it asks.</summary>
    public string? Deaf { get; init; }

    /// <summary>Nodes that never answer. With any, an edge is a full node, which looks for the control group among them too.</summary>
    public IReadOnlyList<NodeId> DeadNodes { get; init; } = [];

    /// <summary>How much later some edges answer at the addresses that DNS names.</summary>
    public Dictionary<string, TimeSpan> PublicDelays { get; } = [];

    /// <summary>Whether a node gets a new connection to an address.</summary>
    public Func<SimProcess, NodeAddress, bool> CanConnect { get; set; } = (_, _) => true;

    /// <summary>The offers and notices that owners send their deputies do not arrive.</summary>
    public bool LosesNotices { get; set; }

    public SimHost this[string name] => _hosts[name];

    public IEnumerable<SimHost> Hosts => _hosts.Values;

    /// <summary>Changes the settings of single nodes.</summary>
    public Func<NetworkSettings, NetworkSettings> SettingsAt { get; init; } = same => same;

    /// <summary>Settings with the edges e1, e2 and so on, in these regions.</summary>
    public static NetworkSettings In(params IEnumerable<string> regions) =>
        new("simulation", "", "", [.. regions.Select((region, i) => AddressOf($"e{i + 1}", region))]);

    public static EdgeAddress AddressOf(string name, string region) => new(name, region, new(name, 80), new(name, 81));

    /// <summary>Adds the edges, and the members c1, c2 and so on of the control group.</summary>
    public void Start(int members, Func<IStateMachine> machine)
    {
        _group = new GroupSettings
        {
            Id = Group,
            InitialMembers = [.. Enumerable.Range(1, members).Select(i => new NodeId($"c{i}"))],
            MinInView = Math.Min(2, members),
            Commit = CommitRule.Majority,
            HeartbeatInterval = TimeSpan.FromMilliseconds(200),
            ElectionTimeout = TimeSpan.FromMilliseconds(800),
            KickAfter = TimeSpan.FromSeconds(10),
            StateMachine = machine,
        }.Validated();
        simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in DeadNodes)
            simulation.AddNode(node.Value, _ => { });
        foreach (var member in _group.InitialMembers)
            AddControl(member.Value);
        foreach (var edge in settings.Edges)
            AddEdge(edge);
    }

    /// <summary>Adds a node that is no edge. Its process starts at a time of the simulation.</summary>
    public void AddControl(string name, TimeSpan at = default) => Add(name, at, StartControl);

    /// <summary>Adds an edge. Its process starts at a time of the simulation.</summary>
    public void AddEdge(EdgeAddress edge, TimeSpan at = default)
    {
        var disk = new Disk(this, edge.Name);
        Add(edge.Name, at, context => StartEdge(context, edge, disk));
    }

    public void Dispose() => _services.ForEach(services => services.Dispose());

    private void Add(string name, TimeSpan at, Action<SimNodeContext> start) => simulation.AddNode(name, context =>
    {
        if (at > simulation.Now)
            context.After(at - simulation.Now, () => start(context));
        else
            start(context);
    });

    private void StartControl(SimNodeContext context)
    {
        var host = HostOf(context, null, settings.IsOpen
            ? Join(context, null)
            : SimGroup.Run(simulation, context, _group.InitialMembers, [_group], GroupLevel.Newest));
        Run(host, () =>
        {
            if (!settings.IsOpen)
                host.Node.Repeat(() => PublishAsync(host));
        });
    }

    private void StartEdge(SimNodeContext context, EdgeAddress address, Disk disk)
    {
        var host = HostOf(context, address, settings.IsOpen ? Join(context, address)
            : DeadNodes.Count == 0 ? new DisklessNode(SimParts.Of(context, _group.InitialMembers), [_group])
            : SimGroup.Run(simulation, context, [.. _group.InitialMembers, context.Id, .. DeadNodes], [_group], GroupLevel.Newest));
        var cache = new HttpCacheOptions { TimeProvider = host.Node.Time, Begin = host.Process.Begin };
        cache.Cancel = fetch => host.Process.Post(_ => fetch.Cancel(), null);
        _services.Add(new ServiceCollection().AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance).AddSingleton(typeof(ILogger<>), typeof(NullLogger<>))
            .AddSingleton<IHttpContextFactory, DefaultHttpContextFactory>().AddHttpCache(cache).BuildServiceProvider());
        cache.OriginTimeout = Timeout.InfiniteTimeSpan;     // it would run in real time
        var edge = new EdgeNode(host.Node, disk, _services[^1], context.Random);
        Run(host with { Edge = edge }, () => edge.Start(drain: () => true));
    }

    /// <summary>Starts a node with seeds.</summary>
    private DiskNode Join(SimNodeContext context, EdgeAddress? edge)
    {
        var network = new SimAddresses(context, context.Id, []);
        IReadOnlyList<string> seeds = [.. _group.InitialMembers.Select(member => member.Value), settings.Edges[0].Name];
        var parts = SimParts.Of(context, []) with
        {
            Peers = network,
            Disk = SimParts.DiskOf(simulation, context),
            Cluster = new ClusterSettings
            {
                Network = network,
                InitialNodes = _group.InitialMembers,
                Seeds = _ => Task.FromResult((seeds, true)),
                Zone = edge?.Region ?? "",
                IsEdge = edge is not null,
                EdgeAddresses = Roster.TextOf(edge),
            },
        };
        return new DiskNode(SimSettings.WithPatientRoot(parts), [_group]);
    }

    private SimHost HostOf(SimNodeContext context, EdgeAddress? edge, ClusterNode node)
    {
        var process = new SimProcess(context);
        var own = settings.IsOpen ? settings with { Edges = edge is null ? [] : [edge], HasAllEdges = false } : settings;
        return new SimHost(process, new NetworkNode(
            SettingsAt(own with { Node = context.Id.Value, Region = edge?.Region ?? "" }),
            node,
            node.Connect(Group),
            new SimLinks(process, this),
            new NetworkTime(context.Clock, process.Time),
            process), null, node);
    }

    private void Run(SimHost host, Action start)
    {
        _hosts[host.Node.Settings.Node] = host;
        host.Process.Post(_ =>
        {
            host.Node.Start();
            start();
            Started?.Invoke(host);
        }, null);
    }

    private async Task PublishAsync(SimHost host)
    {
        await foreach (var change in host.Node.Control.Group.WatchReplicaAsync(default, after: null, withPositions: true, default))
        {
            foreach (var edge in change.IsPosition ? [] : settings.Edges.Where(edge => edge.Name != Deaf))
                host.Process.Send(edge.Name, "change", _ => this[edge.Name].Edge!.Follower.ApplyAsync(Json.Read<News>(change.Payload.Span)));
        }
    }

    /// <summary>A write takes a while, and a crash in that time loses it. The disk has no certificates.</summary>
    private sealed class Disk(SimEdges edges, string edge) : IEdgeDisk
    {
        private EdgeState _state = EdgeState.Empty;

        public EdgeState Read() => Json.Read<EdgeState>(Json.Write(_state));

        public async Task<bool> WriteAsync(EdgeState state)
        {
            var process = edges[edge].Process;
            await Task.Delay(TimeSpan.FromMilliseconds(1 + process.Context.Random.Next(100)), process.Time);
            _state = state;
            return true;
        }

        public SslStreamCertificateContext Certificate(string name) => throw new ConfigurationException($"there is no {name}.pem");
    }
}
