using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Sharding;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>Has only clients of groups. It asks a fixed list of nodes, or those that a <see cref="ClientNode"/> finds.</summary>
internal sealed class DisklessNode : ClusterNode
{
    /// <param name="parts">What it is built from.</param>
    /// <param name="groups">The groups whose settings this node knows. The node reaches other groups by name.</param>
    public DisklessNode(NodeParts parts, params IReadOnlyList<GroupSettings> groups) : base(parts)
    {
        Clients = new GroupClients(parts);
        foreach (var group in groups)
            Know(group, isShard: false);
    }

    public GroupClients Clients { get; }

    public override IReadOnlyList<NodeId> Nodes => Clients.Nodes;

    public override RootCopy Metadata => Clients.Metadata ?? RootCopy.Empty;

    public override MemoryBudget Memory => _parts.ClientMemory;

    public override GroupHandle Connect(GroupId group) => ClientOf(group);

    /// <summary>Opens a keyspace that a node without replicas knows only by its name.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">The nodes do not answer, or know no such keyspace.</exception>
    public async Task<Keyspace> ConnectToKeyspaceAsync(string name, ReadMode mode = ReadMode.Linearizable)
    {
        var map = await new ShardMapTable(Connect(ShardMaps.Group), name).ReadAsync(mode).ConfigureAwait(false);
        var keyspace = KeyspaceOf(name, map.Order, map.Generation, null);
        keyspace.Open(map);
        new ShardMaps(keyspace, null, _ => { }, _parts.Log).Start(Jobs);
        return keyspace;
    }

    protected override void Deliver(object message) => Clients.Tell(message);

    protected override NodesChanged NodesFor(GroupId group) => Clients.NodesFor(group) ?? base.NodesFor(group);

    protected override GroupHandle Start(GroupSettings group, bool isShard)
    {
        _send(new StartGroup(group.Validated()));
        return Know(group, isShard);
    }

    private GroupHandle Know(GroupSettings group, bool isShard)
    {
        _settings.TryAdd(group.Id.Name, group);
        return Replication.Add(ClientOf(group.Id), isShard);
    }
}
