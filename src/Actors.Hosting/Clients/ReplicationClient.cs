using System.Runtime.CompilerServices;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>A client of groups on other nodes, for an application that replicates nothing itself.</summary>
/// <example>
/// <code>
/// await using var cluster = await ReplicationClient.ConnectAsync("n1:4051,n2:4051");
/// await cluster.KeyValue("default").PutAsync("greeting", "hello");
/// </code>
/// </example>
public static class ReplicationClient
{
    /// <inheritdoc cref="ConnectAsync(string, ConnectionOptions, CancellationToken)"/>
    public static Task<ReplicationConnection> ConnectAsync(string seeds, CancellationToken cancellation = default) =>
        ConnectAsync(seeds, new ConnectionOptions(), cancellation);

    /// <summary>Connects to a cluster, and follows its nodes as they come and go. Keep one connection for the whole process.</summary>
    /// <param name="seeds">The <c>host:port</c> of one or more nodes, separated by commas.</param>
    /// <exception cref="ArgumentException">An address or an option is not valid.</exception>
    /// <exception cref="OperationFailedException">No node has answered within the time-out of a request.</exception>
    public static Task<ReplicationConnection> ConnectAsync(
        string seeds, ConnectionOptions options, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        ArgumentNullException.ThrowIfNull(options);
        return ReplicationConnection.OpenAsync(options.SetupFor(seeds), cancellation);
    }

    /// <summary>Starts a client of one group.</summary>
    /// <remarks>
    /// The nodes must be able to reach the address of the actor system. For TLS, give it <see cref="NodeIdentity.ToSetup"/> and
    /// <see cref="NodeIdentity.ToConfig"/> of a certificate that the nodes trust.
    /// </remarks>
    /// <param name="system">An actor system with the name of the cluster, Akka.Remote, and <see cref="ActorsConfig.Default"/> in its configuration.</param>
    /// <param name="nodes">The nodes of the cluster: name to <c>host:port</c>. The group's members must be among them.</param>
    /// <param name="group">The group's name.</param>
    /// <param name="settings">Defaults when null.</param>
    /// <returns>The group.</returns>
    /// <exception cref="ArgumentException">A name or an address is not valid, or a setting is out of range.</exception>
    public static IReplicatedGroup Connect(ActorSystem system, IReadOnlyDictionary<string, string> nodes, string group, ClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(group);
        return Start(system, nodes, settings).Connect(new GroupId(group));
    }

    /// <summary>Starts a client of a keyspace.</summary>
    /// <param name="system">As for <see cref="Connect(ActorSystem, IReadOnlyDictionary{string, string}, string, ClientSettings?)"/>.</param>
    /// <param name="nodes">All nodes of the cluster: name to <c>host:port</c>.</param>
    /// <param name="keyspace">The keyspace's name.</param>
    /// <param name="settings">Defaults when null.</param>
    /// <exception cref="ArgumentException">A name or an address is not valid, or a setting is out of range.</exception>
    /// <exception cref="OperationFailedException">The nodes do not answer, or know no such keyspace.</exception>
    public static async Task<IKeyspace> ConnectToKeyspaceAsync(ActorSystem system, IReadOnlyDictionary<string, string> nodes, string keyspace, ClientSettings? settings = null)
    {
        ArgumentNullException.ThrowIfNull(keyspace);
        return await Start(system, nodes, settings).ConnectToKeyspaceAsync(keyspace).ConfigureAwait(false);
    }

    /// <inheritdoc cref="ConnectToKeyspaceAsync(ActorSystem, IReadOnlyDictionary{string, string}, string, ClientSettings?)"/>
    [OverloadResolutionPriority(-1)]
    public static Task<IKeyspace> ConnectToKeyspaceAsync(
        ActorSystem system, IReadOnlyDictionary<string, string> nodes, string keyspace, CancellationToken cancellation,
        ClientSettings? settings = null) =>
        Cancellable.RunAsync(() => ConnectToKeyspaceAsync(system, nodes, keyspace, settings), cancellation);

    private static DisklessNode Start(ActorSystem system, IReadOnlyDictionary<string, string> nodes, ClientSettings? settings)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(nodes);
        var addresses = new SortedDictionary<NodeId, NodeAddress>();
        foreach (var (name, text) in nodes)
        {
            addresses.Add(new NodeId(name), NodeAddress.TryParse(text, out var address, out var error)
                ? address
                : throw new ArgumentException($"node {name}: {text} {error}", nameof(nodes)));
        }

        if (addresses.Count == 0)
            throw new ArgumentException("a client needs the address of at least one node", nameof(nodes));
        RefusedPeers.Survive(system);
        var node = new DisklessNode(
            new NodeParts
            {
                Nodes = [.. addresses.Keys],
                Peers = new RemotePeers((ExtendedActorSystem)system, addresses),
                Clock = NodePlatform.Of(system).Clock,
                Time = SystemEnd.Of(system).Time,
                Ended = SystemEnd.Of(system).Ended,
                Random = Random.Shared,
                ActorOf = (props, _) => system.ActorOf(props),      // a system may have several clients of one group
                Log = Logging.GetLogger(system, typeof(ReplicationClient)),
                Client = (settings ?? new ClientSettings()).Validated(),
            });
        system.RegisterOnTermination(node.Jobs.Stop);
        return node;
    }
}
