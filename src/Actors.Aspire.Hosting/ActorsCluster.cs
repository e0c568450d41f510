using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>The nodes of <see cref="ActorsClusterExtensions.AddActorsCluster"/>.</summary>
public sealed class ActorsCluster
{
    internal ActorsCluster(string name, IReadOnlyList<ReferenceExpression> seeds)
    {
        Name = name;
        Seeds = seeds;
    }

    /// <summary>The setting <c>Actors:Cluster</c>.</summary>
    public string Name { get; }

    /// <summary>One resource for each node, for further settings and references. Empty while Aspire publishes.</summary>
    public IReadOnlyList<IResourceBuilder<ProjectResource>> Nodes { get; internal set; } = [];

    internal IReadOnlyList<ReferenceExpression> Seeds { get; }
}
