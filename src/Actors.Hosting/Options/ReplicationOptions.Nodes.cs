using System.Globalization;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Akka.Configuration;

namespace Actors.Hosting;

// How a node finds its cluster.
public sealed partial class ReplicationOptions
{
    /// <summary>The <c>host:port</c> of some nodes. A name may have many addresses. With seeds, a node joins by being started.</summary>
    /// <remarks>An application with its own Akka cluster needs none, because the members of that cluster are seeds too.</remarks>
    public IReadOnlyList<string> Seeds { get; set; } = [];

    /// <summary>The names of the nodes that must all run at the very first start. The list stays when these nodes are gone.</summary>
    /// <remarks>With <see cref="Nodes"/>, the default is all nodes on which the settings place a group or a shard.</remarks>
    public IReadOnlyList<string> InitialNodes { get; set; } = [];

    /// <summary>This node's <c>host:port</c>, unless it is in <see cref="Nodes"/>. By default that of Akka.Remote. It may change.</summary>
    public string Address { get; set; } = "";

    /// <summary>The id that <c>actors nodes</c> shows. With it, the node joins no other cluster and never begins one.</summary>
    public string ClusterId { get; set; } = "";

    internal IReadOnlyList<string> Tags { get; set; } = [];

    /// <summary>True when nodes join without being listed.</summary>
    internal bool IsOpen => Seeds.Count > 0 || (Nodes.Count == 0 && InitialNodes.Count > 0);

    private IReadOnlyList<NodeId> Listed => [.. Nodes.Keys.Select(name => new NodeId(name))];

    private IReadOnlyList<NodeId> NamedInitialNodes => [.. InitialNodes.Select(name => new NodeId(name)).Order()];

    private IReadOnlyList<NodeId> DefaultMembers => Nodes.Count > 0 ? Listed : NamedInitialNodes;

    // With seeds, a member may be long gone.
    private GroupSettings WithKnownMembers(GroupSettings group) => IsOpen ? group : NodeSettings.WithKnownMembers(group, Listed);

    private NodeAddress OwnAddress(SortedDictionary<NodeId, NodeAddress> listed)
    {
        RequireInitialNodes();
        var own = Address.Length > 0 ? AddressOf("actors.address", Address) : NodeAddress.FromCluster;
        if (own == Http)
            throw new ConfigurationException($"actors.http = {Http} is actors.address: HTTP needs a port of its own");
        if (!listed.TryGetValue(new NodeId(Node), out var inList))
            return own;
        return Address.Length == 0 || own == inList
            ? inList
            : throw new ConfigurationException($"actors.address = {own}, but actors.nodes.{Node} = {inList}: write only one of them");
    }

    private void RequireInitialNodes()
    {
        if (Nodes.Count + InitialNodes.Count == 0)
            throw new ConfigurationException("actors.initial-nodes is missing: the nodes of the very first start, such as [n1, n2, n3]");
        if (InitialNodes.FirstOrDefault(name => !Name.IsValid(name)) is { } wrong)
            throw new ConfigurationException($"actors.initial-nodes: '{wrong}' is not the name of a node: write such as [n1, n2, n3]");
        if (InitialNodes.CountBy(name => name).FirstOrDefault(name => name.Value > 1).Key is { } twice)
            throw new ConfigurationException($"actors.initial-nodes names {twice} twice");
        if (InitialNodes.Count > RootRules.MaxNodes)
            throw new ConfigurationException($"actors.initial-nodes: at most {RootRules.MaxNodes} are allowed");
    }

    private NodeSettings WithCluster(NodeSettings settings)
    {
        var placed = settings.Groups.Where(group => !group.HasDefaultMembers).SelectMany(group => group.InitialMembers)
            .Union(settings.Keyspaces.SelectMany(keyspace => keyspace.Nodes)).Intersect(Listed).Order().ToList();
        return settings with
        {
            Seeds = [.. Seeds.Select(SeedOf)],
            DefaultMembers = DefaultMembers,
            Joining = new ClusterSettings
            {
                InitialNodes = InitialNodes.Count > 0 ? NamedInitialNodes : placed.Count > 0 ? placed : Listed,
                NamesInitialNodes = InitialNodes.Count > 0,
                Listed = Listed,
                Witnesses = InitialNodes.Count > 0 ? [] : [.. Listed.Where(node => !Edges.Contains(node.Value))],
                IsOpen = IsOpen,
                Id = ClusterId.Length == 0 ? null : ParsedId(),
                Zone = Zones.TryGetValue(Node, out var zone) ? zone : "",
                Tags = Tags,
                IsEdge = Edges.Contains(Node) && DefaultMembers.Any(node => !Edges.Contains(node.Value)),
            },
        };
    }

    private NodeAddress SeedOf(string text) => text != FromCluster
        ? AddressOf("actors.seeds", text)
        : throw new ConfigurationException($"actors.seeds = {text} is not needed: the members of the Akka cluster are always seeds");

    private UInt128 ParsedId() =>
        ClusterId.Length == 32 && UInt128.TryParse(ClusterId, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? id
            : throw new ConfigurationException($"actors.cluster-id = {ClusterId} is not an id: copy the 32 characters from 'actors nodes'");
}
