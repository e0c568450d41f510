using Actors.Broadcast;
using Actors.Clustering;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Hosting;

/// <summary>Runs the delivery network on one node of a cluster.</summary>
internal sealed class NetworkService : IHostedService, IAsyncDisposable
{
    /// <summary>The name of the control group, of its state machine, and of the broadcast group for its changes.</summary>
    public const string Name = "edges";

    /// <summary>Up to so many edges get each change directly, which saves the hops of a tree.</summary>
    private const int FewEdges = 16;

    private static readonly GroupId Group = new(Name);

    private readonly HttpLinks _links;
    private readonly IBroadcastGroup? _broadcast;       // only for the nodes of a fixed list
    private readonly EdgeListeners? _listeners;
    private readonly ClusterNode _cluster;
    private readonly HttpMessageInvoker? _authority;

    public NetworkService(NetworkSettings settings, HostedDiskNode replication, ILoggerFactory loggers)
    {
        _links = new HttpLinks(replication, settings.Local);
        _broadcast = replication.Settings.Nodes.ContainsKey(replication.Settings.Node) ? replication.Broadcast.Group(Group) : null;
        (_cluster, _authority) = (replication.Node, settings.Acme?.Connect());
        Node = new NetworkNode(settings, _cluster, replication.Replication.Group(Group), _links,
            new NetworkTime(replication.Clock, TimeProvider.System), loggers.CreateLogger("Actors.Edge"));
        _listeners = settings.Self is null ? null : new EdgeListeners(Node, replication, loggers);
    }

    public static IReadOnlyDictionary<string, Func<IStateMachine>> StateMachines { get; } = new Dictionary<string, Func<IStateMachine>> { [Name] = () => new ControlMachine() };

    public NetworkNode Node { get; }

    /// <summary>The settings of a node that has the block <c>actors.edges</c>.</summary>
    /// <exception cref="ConfigurationException">One line that names the wrong setting.</exception>
    public static (NodeSettings Node, NetworkSettings Network) Read(
        Config config, IReadOnlyDictionary<string, Func<IStateMachine>>? machines)
    {
        var options = ReplicationOptions.ReadUnchecked(config, StateMachines.Union(machines ?? StateMachines).ToDictionary());
        AddGroups(options, config);
        var (node, network) = (options.Validated(), NetworkSettings.Read(config, options));
        var joining = node.Joining with { EdgeAddresses = Roster.TextOf(network.Self) };
        if (options.IsOpen && !options.Nodes.ContainsKey(options.Node))
        {
            var control = node.Groups.Single(group => group.Id == Group).InitialMembers;
            joining = joining with { IsEdge = network.Self is not null && !control.Contains(node.Node) };
        }

        return (node with { OwnBroadcastGroups = [Name], LoopMark = network.LoopMark, Joining = joining }, network);
    }

    /// <summary>Adds the groups of the block <c>actors.edges</c>. The configuration may change their settings.</summary>
    public static void AddGroups(ReplicationOptions options, Config config)
    {
        var block = NetworkSettings.BlockOf(config);
        var members = block.Words("control");
        if (members.Count == 0 && (!options.IsOpen || options.Nodes.Count > 0))
            throw block.Fault("control", "is missing: the nodes of the control group, such as [n1, n2, n3]");
        if (members.FirstOrDefault(member => !options.IsOpen && !options.Nodes.ContainsKey(member)) is { } unknown)
            throw block.Fault("control", $"names '{unknown}', which is not one of actors.nodes");
        options.AddGroupDefaults(Name, StateMachines[Name], group => group with
        {
            InitialMembers = members.Count > 0 ? [.. members.Select(member => new NodeId(member))] : group.InitialMembers,
            MinInView = members.Count > 0 ? Math.Min(2, members.Count) : group.MinInView,
            Commit = CommitRule.Majority,
            HeartbeatInterval = TimeSpan.FromMilliseconds(250),
            ElectionTimeout = TimeSpan.FromMilliseconds(1_500),
            KickAfter = TimeSpan.FromSeconds(10),
        });
        if (options.Nodes.Count == 0 && config.HasPath($"actors.broadcast.{Name}"))
            throw new ConfigurationException($"actors.broadcast.{Name} must be removed, because edges with seeds use no broadcast");
        if (options.Nodes.Count == 0)
            return;
        var way = new Dissemination(options.Edges.Count > FewEdges ? DisseminationKind.Plumtree : DisseminationKind.Direct, 0);
        options.AddBroadcastDefaults(Name, group => group with
        {
            Spec = new BroadcastSpec(Reliability.Reliable, Ordering.Fifo, FaultModel.Omission, way),
            DeliveredKept = 100,
        });
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_listeners is not null)
        {
            await _listeners.Server.StartAsync(cancellationToken);
            _listeners.Edge.Start(_listeners.Viewers.Drain);
        }

        Node.Start();
        if (_authority is not null)
            NetworkCertificates.Start(Node, _cluster, _authority);
        var missing = new Queue<string>(Node.Settings.Distributions.Keys);
        Node.RepeatAsControl(() => CreateAsync(missing));
        if (_broadcast is null)
            return;
        Node.RepeatAsControl(PublishAsync);
        if (_listeners is not null)
            Node.Repeat(ListenAsync);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await Node.Jobs.StopAsync();
        if (_listeners is null)
            return;
        await _listeners.Server.StopAsync(cancellationToken);
        await _listeners.Edge.Traffic.ReportLastAsync();
    }

    /// <summary>The requests at all edges that answer.</summary>
    public async Task<IReadOnlyList<PathSummary>> LogAsync() =>
        PathSummary.Sum((await Task.WhenAll(Node.Roster.Network.Edges.Select(edge => _links.LogAsync(edge, Node.Settings.PeerTimeout))))
            .SelectMany(log => log ?? []));

    public async ValueTask DisposeAsync()
    {
        await Node.Jobs.StopAsync();
        await (_listeners?.Server.DisposeAsync() ?? ValueTask.CompletedTask);
        _links.Dispose();
        _authority?.Dispose();
    }

    /// <summary>Each member broadcasts each change when it applies it. The primary is the first, and the revision makes the repeats harmless.</summary>
    private async Task PublishAsync()
    {
        await foreach (var news in Node.Control.Group.WatchReplicaAsync(default, after: null, withPositions: false, Node.Jobs.Stopping))
            await _broadcast!.TryBroadcastAsync(news.Payload);
    }

    private async Task ListenAsync()
    {
        await foreach (var news in _broadcast!.ListenAsync(null, Node.Jobs.Stopping).Where(message => !message.Payload.IsEmpty))
            await _listeners!.Edge.Follower.ApplyAsync(Json.Read<News>(news.Payload.Span));
    }

    /// <summary>Creates the distributions of the configuration.</summary>
    private async Task CreateAsync(Queue<string> missing)
    {
        for (; missing.TryPeek(out var name); missing.Dequeue())
        {
            // A group that waits for a restore refuses this query, so the round ends, and the name stays in the queue.
            await Node.Control.StagedAsync();
            try
            {
                // The edges of a shield's region may not have joined yet.
                var settings = Presets.RequireChosen(Node.Settings.Distributions[name]);
                await (Node.Control with { Network = Node.Settings }).CreateAsync(settings, name);
            }
            catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
            {
                Node.Log.LogWarning("actors.edges.distributions.{Name} was not created: {Reason}", name, e.Message);
            }
            catch (ConfigurationException e)
            {
                // The node still starts, because an earlier version may have created the distribution.
                Node.Log.LogWarning("actors.edges.distributions.{Name} is refused, unless it exists already: {Reason}", name, e.Message);
            }
        }
    }
}
