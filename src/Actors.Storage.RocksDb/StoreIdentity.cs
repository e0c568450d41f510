using Actors.Membership;

namespace Actors.Storage;

/// <summary>The owner of a data folder. A folder belongs to the same node of the same cluster for ever.</summary>
public sealed record StoreIdentity
{
    /// <summary>Checks both names.</summary>
    /// <param name="cluster">The cluster's name. One line, not empty.</param>
    /// <param name="node">The node's name.</param>
    /// <exception cref="ArgumentException">The cluster's name is empty or has a control character, or <paramref name="node"/> is the default value.</exception>
    public StoreIdentity(string cluster, NodeId node)
    {
        ArgumentException.ThrowIfNullOrEmpty(cluster);
        if (cluster.Any(char.IsControl))
            throw new ArgumentException("the cluster name has a control character; it must be one line of text", nameof(cluster));
        if (node.IsNone)
            throw new ArgumentException("a data folder belongs to a node; the node name is missing", nameof(node));
        Cluster = cluster;
        Node = node;
    }

    /// <summary>The cluster's name.</summary>
    public string Cluster { get; }

    /// <summary>The node's name.</summary>
    public NodeId Node { get; }

    /// <inheritdoc/>
    public override string ToString() => $"node '{Node}' of cluster '{Cluster}'";
}
