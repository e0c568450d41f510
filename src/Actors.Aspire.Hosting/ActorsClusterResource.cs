using Aspire.Hosting.Dotnet;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>A cluster as a whole, named <c>NAME-cluster</c>. It is healthy while most of its nodes are.</summary>
public sealed class ActorsClusterResource : Resource
{
    // The application's own project may have the name of the cluster.
    internal ActorsClusterResource(string cluster) : base($"{cluster}-cluster") => ClusterName = cluster;

    /// <summary>The setting <c>Actors:Cluster</c>.</summary>
    public string ClusterName { get; }

    /// <summary>Empty while Aspire publishes.</summary>
    internal List<IResourceBuilder<DotnetProjectResource>> Nodes { get; } = [];

    internal List<ReferenceExpression> Seeds { get; } = [];

    /// <summary>Null unless Aspire publishes.</summary>
    internal ParameterResource? TlsFolder { get; set; }
}
