using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>What the features of a node ask about their cluster: the records of the root, and which nodes are up.</summary>
internal sealed class ClusterMetadata(ILocalGroups self, LocalRoot local, Greeter greeter, INodeNetwork network)
{
    public LocalRoot Local => local;

    public RootTable Table => greeter.Table;

    /// <summary>The nodes that answer now.</summary>
    public async Task<IReadOnlySet<NodeId>> UpAsync() =>
        (await AskAllNodesAsync().ConfigureAwait(false)).Select(replica => replica.Node).Append(self.Id).ToHashSet();

    public async Task<NodeList> ListAsync() => await ListAsync(await AskAllNodesAsync().ConfigureAwait(false)).ConfigureAwait(false);

    /// <param name="answers">Any answers of the nodes that are up.</param>
    public async Task<NodeList> ListAsync(IEnumerable<ReplicaStatus> answers)
    {
        var up = answers.ToLookup(replica => replica.Node);
        IReadOnlyList<(NodeId Name, bool IsUp)> awaited = [];
        await greeter.RunAsync(() => awaited = Local.Identity is null ? greeter.AwaitedNodes() : []).ConfigureAwait(false);
        var copy = Local.Copy;
        var groups = copy.Groups.Values.SelectMany(group => group.Nodes, (group, node) => (node, group.Group))
            .ToLookup(held => held.node, held => held.Group.Name);
        var nodes =
            from name in Local.Nodes.Union(copy.Nodes.Keys).Union(awaited.Select(node => node.Name)).Order()
            let record = copy.Node(name) ?? new NodeRecord(name == self.Id ? Local.Card : new NodeCard(name), NodeState.Joining)
            select new NodeStatus(name, record.State, name == self.Id || up.Contains(name) || awaited.Contains((name, true)))
            {
                Address = network.AddressOf(name) ?? record.Card.Address,
                Zone = record.Card.Zone,
                Tags = record.Card.Tags,
                Groups = [.. groups[name]],
            }.WithVersionsOf(up[name].FirstOrDefault());
        return new NodeList(copy.Cursor > 0 ? ClusterIdentity.TextOf(Local.Identity!.Id) : "", Local.Condition, [.. nodes]);
    }

    private async Task<IEnumerable<ReplicaStatus>> AskAllNodesAsync()
    {
        // A node without the id of its cluster does not know the root.
        IEnumerable<GroupId> groups = Local.Copy.Cluster.IsSettled ? [ReservedGroups.Root] : [ReservedGroups.Root, .. Local.Replicas.Keys];
        return (await Task.WhenAll(groups.Select(StatusAsync)).ConfigureAwait(false)).SelectMany(replicas => replicas);
    }

    private Task<IReadOnlyList<ReplicaStatus>> StatusAsync(GroupId group) =>
        self.ClientOf(group).StatusAsync(Placer.StatusTimeout, asksAll: true);
}
